using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Restarts;

/// <summary>Answers the workers that ask to restart a container in place (decision 0066). Idempotent.</summary>
/// <remarks>
/// <list type="number">
/// <item>A task that has never worked, or by which a release is being judged, ends with its container.</item>
/// <item>So does a task whose restarts have not helped. A new container has no stale files, and may get another node.</item>
/// <item>The last replicas that answer HTTP are restarted late, and one at a time: their check probably fails elsewhere.</item>
/// </list>
/// A worker that has to wait repeats its request, so no timer is needed.
/// </remarks>
internal static class RestartRequestReconciler
{
    public static readonly TimeSpan UnhealthyGracePeriod = TimeSpan.FromMinutes(5);

    private const int MaxRestartsInARow = 3;

    public static void Apply(ReconcileContext context, Service service)
    {
        var requests = context.Tx.State.GetTasks(service.Id).Where(HasOpenRequest).ToList();
        foreach (var task in requests.TakeWhile(_ => !context.Tx.IsFull))
        {
            var action = Decide(context.Tx.State, service, task, context.Now);
            context.Tx.Put(task with { RestartVerdict = new(task.Observed.RestartRequestedAt!.Value, action) });
        }
    }

    /// <summary>Whether the manager must stop the task, because it is unhealthy and its worker will not restart it.</summary>
    public static bool MustStop(ServiceTask task) =>
        task is { Observed.Health: TaskHealth.Unhealthy, State: TaskState.Running }
        && task is { Observed.RestartRequestedAt: null } or { RestartVerdict.Action: RestartAction.Replace };

    private static bool HasOpenRequest(ServiceTask task) =>
        task is { IsLive: true, Observed.RestartRequestedAt: { } at } && at != task.RestartVerdict?.RequestedAt;

    private static RestartAction Decide(Snapshot state, Service service, ServiceTask task, DateTimeOffset now)
    {
        if (
            !HasBeenStable(task)
            || IsOnTrial(state, service, task)
            || state.FindStack(task.Stack) is { Origin: StackOrigin.Task }
        )
            return RestartAction.Replace;
        if (task.Observed is { AnswersHttp: true, HasExited: false } && IsSpared(state, service, task))
            return IsItsTurn(state, task, now) ? RestartAction.Restart : RestartAction.Wait;

        var ownRestartsInARow = Math.Min(task.RestartsInARow, task.Observed.LocalRestarts?.Count ?? 0);
        return ownRestartsInARow >= MaxRestartsInARow && task.TimeInService < RestartPolicy.BackoffResetUptime
            ? RestartAction.Replace
            : RestartAction.Restart;
    }

    private static bool HasBeenStable(ServiceTask task) =>
        task.InServiceSince is not null
        && (
            task.Restarts is not null
            || task.TimeInService >= TaskStabilityCheck.MinStableTime
            || task.Observed is { Health: not TaskHealth.None, IsHealthProvisional: false }
        );

    private static bool IsOnTrial(Snapshot state, Service service, ServiceTask task)
    {
        if (task.Revision != service.Revision)
            return false;
        if (service.Rollout is not null && task.CreatedAt >= service.UpdatedAt)
            return true;
        // A deployment may wait for days, for the canary of another service.
        return task is { Restarts: null }
            && task.TimeInService < RestartPolicy.BackoffResetUptime
            && state
                .GetDeployments(task.Stack)
                .Any(d => d.State == DeploymentState.Running && d.CreatedAt <= task.CreatedAt);
    }

    // When the cause is gone, the replicas recover one by one. The first must not cost the others a restart.
    private static bool IsSpared(Snapshot state, Service service, ServiceTask task) =>
        task.RestartVerdict is { Action: RestartAction.Wait }
        || !state
            .GetTasks(service.Id)
            .Any(other => other.IsServing(service.ServingRevision) && !state.IsUnknown(other));

    private static bool IsItsTurn(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        var since = task.RestartedAt > task.OutOfServiceSince ? task.RestartedAt : task.OutOfServiceSince;
        return !(now - since < UnhealthyGracePeriod)
            && !state.GetTasks(task.ServiceId).Any(other => other.Id != task.Id && other.IsLive && IsRestarting(other));
    }

    private static bool IsRestarting(ServiceTask task) =>
        task
            is { RestartVerdict.Action: RestartAction.Restart }
                or { Restarts: not null, Observed.Health: TaskHealth.Starting };
}
