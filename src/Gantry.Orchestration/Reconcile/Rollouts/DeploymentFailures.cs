using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>The failures of one service that belong to a deployment. Earlier ones and excused ones do not.</summary>
/// <param name="Count">Failed tasks that the deployment created.</param>
/// <param name="HasExcused">Tasks have failed while another service of the deploy was starting.</param>
/// <param name="Since">When the deployment began.</param>
internal sealed record DeploymentFailures(int Count, bool HasExcused, DateTimeOffset Since)
{
    /// <param name="current">The tasks of the service's current revision.</param>
    public static DeploymentFailures Find(
        ReconcileContext context,
        Service service,
        Deployment deployment,
        List<ServiceTask> current
    )
    {
        var judge = new StartupFailureJudge(context, service, deployment.CreatedAt);
        var failed = current
            .Where(t =>
                (t.HasFailed || RolloutFailure.HasEndedEarly(service, t)) && !(t.EndedAt < deployment.CreatedAt)
            )
            .ToLookup(judge.IsExcused);
        var count = failed[false].Count(t => t.HasFailed && t.CreatedAt >= deployment.CreatedAt);
        return new DeploymentFailures(count, failed[true].Any(), deployment.CreatedAt);
    }

    /// <summary>Returns the run that explains why the limit is exceeded. It may have exited with code 0.</summary>
    public static ServiceTask? FindCause(List<ServiceTask> current) =>
        current.Where(t => t.HasFailed).MaxBy(t => t.CreatedAt)
        ?? current.Select(t => t.HasCompleted ? t : t.PreviousRun).LastOrDefault(t => t is { IsStopRequested: false });

    /// <summary>Whether tasks have failed so often that the service fails its deployment.</summary>
    /// <param name="current">The tasks of the service's current revision.</param>
    public bool ExceedsLimit(List<ServiceTask> current) =>
        Count >= StartupFailureJudge.AllowedFailures || current.Exists(IsCrashLoop);

    /// <summary>
    /// Whether the task's slot is in a crash loop that has continued during the deployment and is not excused.
    /// </summary>
    public bool IsCrashLoop(ServiceTask task) =>
        task is { IsLive: true, IsCrashLooping: true } && task.CreatedAt >= Since && !HasExcused;

    /// <summary>
    /// How long a task without a health check must run to count as done: longer after an earlier crash loop.
    /// </summary>
    public TimeSpan GetProofTime(ServiceTask task) =>
        task.IsCrashLooping && !HasExcused ? RolloutReconciler.MonitorPeriod : TaskStabilityCheck.MinStableTime;
}
