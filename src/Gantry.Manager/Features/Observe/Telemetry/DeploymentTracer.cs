using System.Diagnostics;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>
/// Makes a span for each deployment, below that of its request; one for each of its tasks; and one for each state that
/// a task passes until it is ready. All times are those at which the leader stored the changes, so nodes export nothing
/// and their clocks do not matter. Not thread-safe.
/// </summary>
internal sealed class DeploymentTracer(StateStore store) : IDisposable
{
    private readonly Dictionary<DeploymentId, DeploymentSpan> _deployments = [];

    public void Record(ChangeSet set, DateTimeOffset now)
    {
        var deployments = set.Changes.OfType<ObjectChange.Of<Deployment>>().ToList();
        foreach (var change in deployments.Where(change => change is { Old: null } or { New.FinishedAt: null }))
            Begin(change.Latest);
        foreach (var change in set.Changes.OfType<ObjectChange.Of<ServiceTask>>())
        {
            if (change.New is { } task && FindOwner(task, isNew: change.Old is null) is { } deployment)
                Advance(deployment, task, isNew: change.Old is null, now);
        }

        foreach (var change in deployments.Where(change => change.New is not { FinishedAt: null }))
            End(change.Latest, now);
    }

    /// <summary>Ends the open spans. The next leader makes new ones in the same traces.</summary>
    public void Dispose()
    {
        foreach (var deployment in _deployments.Values)
            Stop(deployment, at: null);
    }

    // Starting a span makes it the current one, which would become the parent of the next root.
    private static Activity? Start(string name, ActivityContext parent, DateTimeOffset at)
    {
        Activity.Current = null;
        return ManagerMetrics.Traces.StartActivity(name, ActivityKind.Internal, parent, startTime: at);
    }

    private static void Stop(Activity? span, DateTimeOffset? at)
    {
        if (at is { } end)
            span?.SetEndTime(end.UtcDateTime);
        span?.Dispose();
    }

    private static void Stop(DeploymentSpan deployment, DateTimeOffset? at)
    {
        foreach (var task in deployment.Tasks.Values)
        {
            Stop(task.Phase, at);
            Stop(task.Span, at);
        }

        Stop(deployment.Span, at);
    }

    private static string GetPhase(ServiceTask task) =>
        task.State == TaskState.Running ? "health check" : task.State.ToString().ToLowerInvariant();

    private void Begin(Deployment deployment)
    {
        if (_deployments.ContainsKey(deployment.Id))
            return;
        _ = ActivityContext.TryParse(deployment.TraceParent, traceState: null, out var request);
        var name = $"{deployment.Kind.ToString().ToLowerInvariant()} {deployment.Stack}";
        if (Start(name, request, deployment.CreatedAt) is not { } span)
            return;
        span.SetTag("gantry.deployment.id", $"{deployment.Id}")
            .SetTag("gantry.stack", deployment.Stack)
            .SetTag("user.name", deployment.CreatedBy);
        _deployments[deployment.Id] = new DeploymentSpan(deployment, span, []);
    }

    // A new task belongs to the newest deployment that changes its service.
    private DeploymentSpan? FindOwner(ServiceTask task, bool isNew) =>
        _deployments
            .Values.Where(open =>
                isNew
                    ? open.Deployment.Stack == task.Stack && (open.Deployment.Service ?? task.Service) == task.Service
                    : open.Tasks.ContainsKey(task.Id)
            )
            .MaxBy(open => open.Deployment.CreatedAt);

    private void Advance(DeploymentSpan deployment, ServiceTask task, bool isNew, DateTimeOffset now)
    {
        if (isNew && Start($"task {task.Name}", deployment.Span.Context, task.CreatedAt) is { } created)
            deployment.Tasks[task.Id] = new TaskSpan(created, Start(GetPhase(task), created.Context, task.CreatedAt));
        if (!deployment.Tasks.TryGetValue(task.Id, out var known))
            return;
        if (task.IsInService || task.IsOver)
        {
            deployment.Tasks.Remove(task.Id);
            Stop(known.Phase, now);
            Stop(Describe(known.Span, task), now);
        }
        else if (known.Phase?.OperationName != GetPhase(task))
        {
            Stop(known.Phase, now);
            deployment.Tasks[task.Id] = known with { Phase = Start(GetPhase(task), known.Span.Context, now) };
        }
    }

    // The message of a task is left out: it can quote the output of a health check.
    private Activity Describe(Activity span, ServiceTask task) =>
        span.SetTag("gantry.task.id", $"{task.Id}")
            .SetTag("gantry.task.state", task.StateWord)
            .SetTag("host.name", task.NodeId is { } node ? store.Current.Find(node)?.Name : null)
            .SetTag("container.id", task.Observed.ContainerId)
            .SetStatus(task.HasFailed ? ActivityStatusCode.Error : ActivityStatusCode.Unset);

    private void End(Deployment deployment, DateTimeOffset now)
    {
        if (!_deployments.Remove(deployment.Id, out var open))
            return;
        open.Span.SetTag("gantry.deployment.outcome", deployment.State.ToString().ToLowerInvariant())
            .SetStatus(
                deployment.State == DeploymentState.Failed ? ActivityStatusCode.Error : ActivityStatusCode.Unset
            );
        Stop(open, now);
    }

    private sealed record DeploymentSpan(Deployment Deployment, Activity Span, Dictionary<TaskId, TaskSpan> Tasks);

    private sealed record TaskSpan(Activity Span, Activity? Phase);
}
