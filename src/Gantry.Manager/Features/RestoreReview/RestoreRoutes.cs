using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Settings;

namespace Gantry.Manager.Features.RestoreReview;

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
        routes.MapMutation(
            BackupApi.ResumeCopy,
            new RouteMetadata(AccessLevel.Admin, $"Resumes the {ClusterCopy.PausedWork} of a copy of a cluster."),
            ResumeAsync
        );
    }

    private async Task<ClusterCopy> ResumeAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A copy");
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
        return await store.UpdateAsync(
            tx => RestoreTransitions.Confirm(tx, blobs.Contains, isForced, request.Actor, time.GetUtcNow()),
            request.IsDryRun,
            request.Aborted
        );
    }
}
