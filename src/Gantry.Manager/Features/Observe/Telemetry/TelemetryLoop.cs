using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Manager.Leadership;
using Gantry.Model.Certificates;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Publishes the metrics of the cluster while this manager leads, and measures and traces the changes of the store.</summary>
internal sealed class TelemetryLoop(
    StateStore store,
    NodeResourceUsageCache usages,
    ConditionReader conditions,
    TimeProvider time,
    TelemetryExporter exporter,
    ILogger<TelemetryLoop> log
) : LeaderLoop(time, log)
{
    protected override async Task WatchAsync(CancellationToken leadership)
    {
        var revision = store.Current.Revision;
        using var metrics = new ClusterMetrics(store, usages, conditions);
        using var tracer = new DeploymentTracer(store);
        while (true)
        {
            exporter.Reserve(metrics.ListNames());
            try
            {
                await foreach (var set in store.WatchAsync(revision, leadership))
                    Record(set, metrics, tracer);
                return;
            }
            catch (RevisionCompactedException)
            {
                // Only some measurements are lost.
                revision = store.Current.Revision;
            }
        }
    }

    private static bool IsCreationWithLabel(ObjectChange change) =>
        change
            is ObjectChange.Of<Service> { Old: null }
                or ObjectChange.Of<Node> { Old: null }
                or ObjectChange.Of<StoredIngressCertificate> { Old: null };

    private static void RecordTask(ServiceTask? old, ServiceTask task, ClusterMetrics metrics, DateTimeOffset now)
    {
        if (old is null && task.RestartCount > 0)
            metrics.CountRestart(task.ServiceId);
        for (var count = RestartRecorder.CountNew(old ?? task, task); count > 0; count--)
            metrics.CountRestart(task.ServiceId);
        var dueAt = task.NotBefore ?? task.CreatedAt;
        if (old is not { State: >= TaskState.Assigned } && task.State == TaskState.Assigned)
            ManagerMetrics.SchedulerWait.Record(Math.Max(0, (now - dueAt).TotalSeconds));
        if (old is { InServiceSince: null } && task.InServiceSince is { } readyAt)
            ManagerMetrics.TaskStartDuration.Record(Math.Max(0, (readyAt - dueAt).TotalSeconds));
    }

    private static void RecordEnd(ObjectChange change)
    {
        if (
            change is ObjectChange.Of<Deployment>
            {
                Old: not { FinishedAt: not null },
                New: { FinishedAt: { } end } done
            }
        )
            ManagerMetrics.DeploymentDuration.Record(
                (end - done.CreatedAt).TotalSeconds,
                ManagerMetrics.CreateLabel("kind", done.Kind),
                ManagerMetrics.CreateLabel("outcome", done.State)
            );
        else if (
            change is ObjectChange.Of<JobRun>
            {
                Old.HasFinished: false,
                New: { StartedAt: { } start, FinishedAt: { } finish } run
            }
        )
            ManagerMetrics.JobRunDuration.Record(
                (finish - start).TotalSeconds,
                ManagerMetrics.CreateLabel("outcome", run.State)
            );
    }

    private void Record(ChangeSet set, ClusterMetrics metrics, DeploymentTracer tracer)
    {
        var (now, hasNewLabels) = (Time.GetUtcNow() - Time.GetElapsedTime(set.PublishedAt), false);
        foreach (var change in set.Changes)
        {
            if (change is ObjectChange.Of<ServiceTask> { New: { } task, Old: var old })
                RecordTask(old, task, metrics, now);
            else if (change is ObjectChange.Of<Service> { New: null, Old: { } removed })
                metrics.Forget(removed.Id);
            else
                RecordEnd(change);
            hasNewLabels |= IsCreationWithLabel(change);
        }

        if (hasNewLabels)
            exporter.Reserve(metrics.ListNames());
        if (ManagerMetrics.Traces.HasListeners())
            tracer.Record(set, now);
    }
}
