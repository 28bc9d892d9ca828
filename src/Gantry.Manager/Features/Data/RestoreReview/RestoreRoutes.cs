using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Settings;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>The API routes that confirm a restore, and resume a copy.</summary>
internal sealed class RestoreRoutes(StateStore store, BlobStore blobs, TimeProvider time) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            BackupApi.ConfirmRestore,
            new RouteMetadata(
                AccessLevel.Admin,
                "Lets a restored manager take over the nodes. Containers that are not in the backup are removed."
            ),
            ConfirmAsync
        );
        routes.MapRead(BackupApi.GetRestoreProgress, "Returns whether the restore of the cluster is complete.", _ =>
            ReadProgress(store.Current)
        );
        routes.MapMutation(
            BackupApi.ResumeCopy,
            new RouteMetadata(AccessLevel.Admin, $"Resumes the {ClusterCopy.PausedWork} of a copy of a cluster."),
            ResumeAsync
        );
    }

    private static ChangeProgress ReadProgress(Snapshot state) =>
        state.Settings switch
        {
            { IsRestoring: false } => new(ChangeProgressState.Succeeded, "The restore is complete."),
            { Restore.ConfirmedAt: null } => new(
                ChangeProgressState.Running,
                "The restore waits for its confirmation."
            ),
            _ => new(
                ChangeProgressState.Running,
                "Waiting until the containers that are not in the backup have stopped."
            ),
        };

    private static ChangeReview Review(RestoreItem restore) =>
        ChangeReview.Disruptive([
            $"The cluster returns to its state of {restore.BackupCreatedAt:u}.",
            .. restore.SilentNodes.Select(node =>
                $"Node {node} has not reported, and may have newer containers or data. Its tasks are replaced on other nodes."
            ),
            .. restore.Differences,
        ]);

    private async Task<ClusterCopy> ResumeAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A copy");
        request.Announce(
            store.Current.Settings.IsPausedCopy
                ? ChangeReview.Disruptive(ClusterCopy.ResumeWarning, "Jobs and git sources stay paused.")
                : ChangeReview.Harmless("The copy is already resumed.")
        );
        return await store.UpdateAsync(
            tx => CopyTransitions.Resume(tx, request.Actor, time.GetUtcNow()),
            request.IsDryRun,
            request.Aborted
        );
    }

    private async Task<RestoreItem> ConfirmAsync(MutatingApiRequest<ConfirmRestoreRequest> request)
    {
        request.RejectPrecondition("A restore");
        var isForced = request.ReadBody().Force;
        var restore = await store.UpdateAsync(
            tx => RestoreTransitions.Confirm(tx, blobs.Contains, isForced, request.Actor, time.GetUtcNow()),
            request.IsDryRun,
            request.Aborted
        );
        request.Announce(Review(restore));
        request.ReportProgressAt(BackupApi.GetRestoreProgress);
        return restore;
    }
}
