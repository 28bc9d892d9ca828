using Gantry.Backup;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>The API routes that restore, read and remove the backups of volumes.</summary>
internal sealed class VolumeBackupRoutes(
    StateStore store,
    RepositoryProvider repositories,
    BackupCatalog catalog,
    RestorePlanner planner,
    IdGenerator ids,
    TimeProvider time
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            BackupApi.Restore,
            new RouteMetadata(
                AccessLevel.Operate,
                "Queues the operations that restore volumes. The data that they replace is kept under another name."
            )
            {
                NeedsCurrentState = true,
                Query = [(Danger.AcceptParameter, "The names of the dangers to accept, separated by commas.")],
            },
            RestoreAsync
        );
        routes.MapStream(
            BackupApi.ReadFile,
            new RouteMetadata(
                AccessLevel.Operate,
                "Returns the dump or one file of a backup, or a folder as a tar archive."
            )
            {
                ContentType = "application/octet-stream",
                Problems = [404, 422, 503],
                Query = [("path", "The path in the volume (default: the dump).")],
            },
            ReadFileAsync
        );
        routes.MapMutation(
            BackupApi.Remove,
            new RouteMetadata(
                AccessLevel.Admin,
                "Removes a backup of volumes. In S3, its space is freed within a day."
            ),
            RemoveAsync
        );
        routes.MapMutation(
            BackupApi.Pin,
            new RouteMetadata(AccessLevel.Operate, "Keeps a backup of volumes from expiring."),
            request => SetHoldAsync(request, BackupHold.Pin, holds: true, BackupEventType.Pinned, "pinned")
        );
        routes.MapMutation(
            BackupApi.Unpin,
            new RouteMetadata(AccessLevel.Admin, "Lets a pinned backup expire."),
            request => SetHoldAsync(request, BackupHold.Pin, holds: false, BackupEventType.Unpinned, "unpinned")
        );
        routes.MapMutation(
            BackupApi.AcceptShrink,
            new RouteMetadata(
                AccessLevel.Operate,
                "Accepts that the data has shrunk after this backup, and lets it expire."
            ),
            request =>
                SetHoldAsync(
                    request,
                    BackupHold.Shrink,
                    holds: false,
                    BackupEventType.ShrinkAccepted,
                    "accepted the fall in size after"
                )
        );
    }

    private async Task<RestorePlan> RestoreAsync(MutatingApiRequest<RestoreBackupRequest> request)
    {
        var (tag, body) = (request.IfMatch, request.ReadBody());
        if (tag is { Length: not RestoreReviews.TagLength })
            request.RejectPrecondition("A restore that was not reviewed");

        await SyncAsync(body.Target, request.Aborted);
        var plan = await store.UpdateAsync(tx => Enqueue(tx, request, body, tag), request.IsDryRun, request.Aborted);
        if (request.WantsReview)
            request.Announce(RestoreReviews.Create(store.Current, body, plan));
        request.ReportOperationProgress(plan.Batch);
        return plan;
    }

    private RestorePlan Enqueue(Transaction tx, MutatingApiRequest request, RestoreBackupRequest body, string? tag)
    {
        var plan = planner.Enqueue(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids), body, request.Context);
        return tag is null || tag == RestoreReviews.GetTag(plan)
            ? plan
            : throw ApiProblemFactory.CreatePreconditionFailed(
                "The restore would now use other backups than those that were reviewed."
            );
    }

    private async Task ReadFileAsync(HttpContext http, CancellationToken ct)
    {
        var (name, path) = (http.GetRouteText("backup"), http.GetQueryText("path")?.Trim('/'));
        await SyncAsync(name, ct);
        var found = BackupSelection
            .Find(store.Current, name, time.GetUtcNow(), newName: null)
            .SelectMany(
                selection => selection.Snapshots.Where(s => s.IsDump == path is null),
                (selection, snapshot) => (selection.Backup, snapshot)
            )
            .ToList();
        if (found is not [var (backup, snapshot)])
            throw ApiProblemFactory.CreateRefused(
                found is []
                    ? $"The backup of '{name}' has {(path is null ? "no dump. Name a path in it" : "only a dump. Leave out the path")}."
                    : $"'{name}' stands for {string.Join(", ", found.Select(pair => pair.snapshot.Volume))}. Name one of these."
            );
        using var repository = await repositories.OpenAsync(store.Current.GetRepository(backup), ct);
        var message =
            $"{http.Caller.Actor} read /{path ?? BackupSnapshot.DumpFile} of {snapshot.Volume} from backup {backup.Id}.";
        await store.UpdateAsync(
            tx => tx.AddEvent(http.Caller.Actor.CreateEvent(time.GetUtcNow(), BackupEventType.Downloaded, message)),
            ct
        );
        if (store.Current.IsOtherLineage(backup, snapshot))
            http.Response.Headers[BackupApi.OtherLineageHeader] = backup.Id;
        http.Response.ContentType = "application/octet-stream";
        try
        {
            await repository.Restic.DumpAsync(snapshot.Id, path ?? BackupSnapshot.DumpFile, http.Response.Body, ct);
        }
        catch (IOException) when (http.Response.HasStarted)
        {
            // Aborted, not ended: the client sees that its copy is incomplete.
            http.Abort();
        }
    }

    private static VolumeBackup GetBackup(Snapshot state, MutatingApiRequest request)
    {
        request.RejectPrecondition("A backup");
        var id = request.Http.GetRouteText("backup");
        return state.FindBackup(id)
            ?? throw ApiProblemFactory.CreateNotFound(
                $"No backup with the ID '{id}' found. List them with 'gantry backup ls'."
            );
    }

    /// <param name="action">What the user did, for the event.</param>
    private async Task<BackupFileItem> SetHoldAsync(
        MutatingApiRequest request,
        BackupHold hold,
        bool holds,
        string eventType,
        string action
    )
    {
        var (state, ct) = (store.Current, request.Aborted);
        var backup = GetBackup(state, request);
        request.Announce(BackupReviews.ForHold(backup, hold.Set(backup, holds)));
        if (!request.IsDryRun && hold.Set(backup, holds) != backup)
        {
            var record = state.GetRepository(backup);
            using var repository =
                hold == BackupHold.Shrink && !repositories.CanOpen(record)
                    ? null
                    : await repositories.OpenAsync(record, ct);
            var message = $"{request.Actor} {action} backup {backup.Id} of {backup.Service}.";
            await catalog.SetHoldAsync(
                repository,
                backup,
                hold,
                holds,
                request.Actor.CreateEvent(time.GetUtcNow(), eventType, message) with
                {
                    Stack = backup.Stack,
                },
                ct
            );
        }

        return BackupItemMapper.ToItem(state, hold.Set(backup, holds));
    }

    private async Task<BackupFileItem> RemoveAsync(MutatingApiRequest request)
    {
        var (state, ct) = (store.Current, request.Aborted);
        var backup = GetBackup(state, request);
        var record = state.GetRepository(backup);
        if (record.Original is { } original)
            throw ApiProblemFactory.CreateRefused(
                $"Backup {backup.Id} belongs to cluster {original}, and this copy only reads it. Remove it there."
            );
        if (!repositories.CanOpen(record) && state.FindMember(record.Manager!.Value) is not null)
            throw ApiProblemFactory.CreateRefused(RepositoryProvider.DescribeOtherManager(state, record));
        var copies = DataInventory.Read(state).ListParts(backup);
        if (RemoveVolumeOperation.CheckNotLastCopy(state, copies) is { } refusal)
            throw refusal;

        request.Announce(BackupReviews.ForRemoval(state, backup));
        if (request.IsDryRun)
            return BackupItemMapper.ToItem(state, backup);

        var removed = request.Actor.CreateEvent(
            time.GetUtcNow(),
            BackupEventType.Removed,
            $"{request.Actor} removed backup {backup.Id} of {backup.Service}."
        );
        await store.UpdateAsync(tx => tx.AddEvent(removed with { Stack = backup.Stack }), ct);
        try
        {
            using var repository = await repositories.OpenAsync(record, ct);
            await catalog.RemoveAsync(repository, backup, ct);

            // A user who removes a backup from a manager usually needs its space now.
            if (record.S3 is null)
                await store.UpdateAsync(tx => tx.RequestCheck(record.Name), ct);
        }
        catch (BackupException) when (record.Name != repositories.GetCurrentName(state, record.Stack))
        {
            // An earlier storage may be gone for good.
            await store.UpdateAsync(tx => Forget(tx, backup, record), ct);
        }

        return BackupItemMapper.ToItem(state, backup);
    }

    private static void Forget(Transaction tx, VolumeBackup backup, BackupRepository repository)
    {
        BackupCatalog.Forget(tx, backup);
        if (tx.State.GetAll<VolumeBackup>().All(other => other.Repository != repository.Name))
            tx.Remove(repository);
    }

    // The name of a service, and usually that of a volume, begins with its stack. An ID needs no storage to be found.
    private async Task SyncAsync(string name, CancellationToken ct)
    {
        if (store.Current.FindBackup(name) is not null)
            return;
        var owner = store.Current.FindVolume(name)?.Stack;
        var stacks = await repositories.ListStacksAsync(ct);
        await catalog.SyncAsync(
            stacks.Where(stack => $"{name}_".StartsWith($"{stack}_", StringComparison.Ordinal) || stack == owner),
            ct
        );
    }
}
