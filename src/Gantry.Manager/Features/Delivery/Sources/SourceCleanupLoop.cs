using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Manager.Features.Delivery.Sources.Previews;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Jobs;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Removes what sources leave behind: the running jobs, unused images and caches of builds, and previews without a parent.</summary>
internal sealed partial class SourceCleanupLoop(
    StateStore store,
    RemoveManifestOperation registry,
    NodeClient nodeClient,
    IdGenerator ids,
    TimeProvider time,
    ILogger<SourceCleanupLoop> log
) : SnapshotLoop(store, time, log)
{
    /// <summary>For each stack, so that their logs can be read.</summary>
    private const int MaxKeptJobs = 3;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly ILogger _log = log;
    private long? _trimmedAt;

    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(1);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (HasWork(state))
            await Store.UpdateAsync(EndAbandoned, ct);
        var retry = await TrimImagesAsync(state, ct);
        foreach (var node in nodeClient.ReadyNodes.Select(node => state.Find(node.Id)).OfType<Node>())
        {
            foreach (var cache in ListUnneededCaches(state, node))
            {
                try
                {
                    await nodeClient.CallAsync(node.Id, new NodeCommand.RemoveVolume(cache, AllowsForeign: false), ct);
                }
                catch (NodeOperationException ex)
                {
                    LogNotRemoved(_log, cache, ex.Message);
                    retry = RetryDelay;
                }
            }
        }

        return retry;
    }

    /// <returns>When to try again; null if nothing was put off.</returns>
    private async Task<TimeSpan?> TrimImagesAsync(Snapshot state, CancellationToken ct)
    {
        if (!state.GetAll<RegistryManifest>().Any(ClusterBuild.IsBuilt))
            return null;

        // It reads all revisions of all services, so it does not follow each change.
        if (_trimmedAt is { } at && Time.GetElapsedTime(at) < RetryDelay)
            return RetryDelay;
        _trimmedAt = Time.GetTimestamp();
        await registry.TrimAsync(FindKeptTags, ct);
        return null;
    }

    private static bool HasWork(Snapshot state) =>
        ListAbandonedSources(state).Any()
        || ListAbandonedRuns(state).Any()
        || ListOldJobs(state).Any()
        || BuildValueHistory.ListOrphans(state).Any()
        || PreviewReconciler.ListOrphans(state).Any();

    /// <summary>Lists the sources whose operation has timed out, was cancelled, or has lost its builder too often.</summary>
    private static IEnumerable<GitSource> ListAbandonedSources(Snapshot state) =>
        state
            .GetAll<GitSource>()
            .Where(source => source.Build is { Stage: CommitBuildStage.Building } && !IsActive(state, source.Build));

    private static IEnumerable<JobRun> ListAbandonedRuns(Snapshot state) =>
        from job in state.Services
        where ClusterBuild.IsJob(job)
        let build = state.FindByName<GitSource>(job.Stack)?.Build
        where build?.Job != job.Name || !IsActive(state, build)
        from run in state.GetRuns(job.Id)
        where !run.HasFinished
        select run;

    private static IEnumerable<Service> ListOldJobs(Snapshot state) =>
        state
            .Services.Where(job => ClusterBuild.IsJob(job) && !job.IsRemoved)
            .GroupBy(job => job.Stack)
            .SelectMany(jobs => jobs.OrderBy(job => job.CreatedAt).SkipLast(MaxKeptJobs));

    private static void RemoveJob(Transaction tx, Service job)
    {
        tx.Put(job with { IsRemoved = true });
        foreach (
            var deployment in tx.Base.GetDeployments(job.Stack).Where(deployment => deployment.BuildJob == job.FullName)
        )
            tx.Put(deployment with { BuildJob = null });
    }

    private static bool IsActive(Snapshot state, CommitBuild build) =>
        state.FindOperation(build.Operation) is { IsActive: true };

    // A manifest without a tag stays while a stack runs it, or can roll back to it.
    private static IReadOnlyList<string>? FindKeptTags(Snapshot state, RegistryManifest manifest)
    {
        if (!ClusterBuild.IsBuilt(manifest))
            return null;

        var source = state.FindByName<GitSource>(ClusterRegistry.GetStack(manifest.Repository));
        return [.. source?.Input?.BuiltTags ?? [], .. source?.Build?.Tags ?? []];
    }

    private static IEnumerable<string> ListUnneededCaches(Snapshot state, Node node)
    {
        var keepsCaches = node.DiskFillingSince is null && BuildQueue.ListBuilders(state).Contains(node);
        return from volume in node.MadeVolumes ?? []
            let stack = ClusterBuild.FindCacheStack(volume.Name)
            where stack is not null
            let source = state.FindByName<GitSource>(stack)
            where source is null || (!keepsCaches && source.Build?.Stage != CommitBuildStage.Building)
            where !state.GetServices(stack).Any(job => IsInTransition(state, job, node))
            select volume.Name;
    }

    /// <summary>Whether the node is running or removing the container of a build.</summary>
    private static bool IsInTransition(Snapshot state, Service job, Node node) =>
        ClusterBuild.IsJob(job)
        && BuilderSpec.RunsOn(job, node)
        && (job.IsRemoved || state.GetTasks(job.Id).Any(task => !task.HasEnded));

    private void EndAbandoned(Transaction tx)
    {
        var now = Time.GetUtcNow();
        foreach (var source in ListAbandonedSources(tx.Base))
        {
            var reason = $"The build has not finished. {tx.State.FindOperation(source.Build!.Operation)?.Problem}";
            SourcePoller.Refuse(tx, source, source.Commit!, reason.TrimEnd(), now);
        }

        foreach (var run in ListAbandonedRuns(tx.Base))
            tx.Put(run with { State = JobRunState.Cancelled, Reason = "The build was stopped.", FinishedAt = now });
        foreach (var job in ListOldJobs(tx.Base).TakeWhile(_ => !tx.IsFull))
            RemoveJob(tx, job);
        foreach (var history in BuildValueHistory.ListOrphans(tx.Base).TakeWhile(_ => !tx.IsFull))
            tx.Remove(history);
        foreach (var orphan in PreviewReconciler.ListOrphans(tx.Base).TakeWhile(_ => !tx.IsFull))
            PreviewReconciler.Remove(
                new ChangeContext(tx, Actor.Manager, now, ids),
                orphan,
                "its parent has no previews any more"
            );
    }

    [LoggerMessage(LogLevel.Warning, "Could not remove the build cache {Volume}, retrying: {Reason}")]
    private static partial void LogNotRemoved(ILogger log, string volume, string reason);
}
