using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Copies task outcomes into the deployment record, which outlives the task records. Pure.</summary>
internal static class TaskOutcomeCollector
{
    /// <summary>
    /// With 4 KB of output each, and the outcomes, a record stays below half of the 1.5 MiB that etcd takes in one
    /// request.
    /// </summary>
    private const int MaxFailures = 100;

    /// <summary>
    /// Called in each round: a slot is refilled after a failure, and the records of its earlier tasks are removed.
    /// </summary>
    public static IReadOnlyList<TaskFailure> CollectFailures(
        Snapshot state,
        IEnumerable<Service> services,
        Deployment deployment
    )
    {
        if (deployment.Failures.Count >= MaxFailures)
            return deployment.Failures;
        var known = deployment.Failures.Select(f => f.TaskId).ToHashSet();
        var failed = services
            .SelectMany(s => state.GetTasks(s.Id).Where(t => t.HasFailed || RolloutFailure.HasEndedEarly(s, t)))
            .Where(t => t.CreatedAt >= deployment.CreatedAt && !known.Contains(t.Id))
            .OrderBy(t => t.CreatedAt)
            .ThenBy(t => t.Id)
            .Take(MaxFailures - known.Count)
            .Select(t => new TaskFailure(
                t.Id,
                t.Name,
                GetNodeName(state, t),
                GetFailurePhase(t.Observed),
                t.Observed.Reason
            )
            {
                ExitCode = t.Observed.ExitCode,
                OomKilled = t.Observed.OomKilled,
                HealthOutput = t.Observed.HealthOutput,
                Output = t.Observed.LastOutput,
            });
        return [.. deployment.Failures, .. failed];
    }

    /// <summary>
    /// Called when the deployment finishes, so that its record is not rewritten for each step of each task.
    /// </summary>
    public static Deployment WithOutcomes(Snapshot state, IReadOnlyList<Service> services, Deployment deployment)
    {
        var failures = CollectFailures(state, services, deployment);
        var failed = failures.Select(f => f.TaskId).ToHashSet();
        var removed = failures
            .Where(f => state.Find(f.TaskId) is null)
            .Select(f => new TaskOutcome(f.TaskId, f.Task, f.Node, TaskState.Failed.ToDisplayString(), null));
        var present = services
            .OrderBy(s => s.Name, StringComparer.Ordinal)
            .SelectMany(s =>
                state
                    .GetTasks(s.Id)
                    .Where(t => t.CreatedAt >= deployment.CreatedAt)
                    .OrderBy(t => t.Slot)
                    .ThenBy(t => t.CreatedAt)
            )
            .Select(t => new TaskOutcome(
                t.Id,
                t.Name,
                GetNodeName(state, t),
                failed.Contains(t.Id) ? TaskState.Failed.ToDisplayString() : t.StateWord,
                t.InServiceSince - t.CreatedAt is { } elapsed ? Math.Round(elapsed.TotalSeconds, 1) : null
            ));
        return deployment with { Failures = failures, Tasks = [.. removed.Concat(present).Take(Deployment.MaxTasks)] };
    }

    private static string? GetNodeName(Snapshot state, ServiceTask task) =>
        task.NodeId is { } id ? state.Find(id)?.Name : null;

    private static TaskFailurePhase GetFailurePhase(ObservedTaskStatus observed) =>
        observed switch
        {
            { FailedItsCheck: true } => TaskFailurePhase.HealthCheck,
            { StartedAt: not null } => TaskFailurePhase.Run,
            { ContainerId: not null } => TaskFailurePhase.Start,
            _ => TaskFailurePhase.Prepare,
        };
}
