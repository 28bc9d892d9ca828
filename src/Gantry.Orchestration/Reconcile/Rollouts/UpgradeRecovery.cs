using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Ends a rollback whose image fails on data that a newer image has written. An automatic one returns to the newer image if
/// that ran; all others halt. Both name the backup to go back to; only a user restores it. See decision 0087.
/// </summary>
internal static class UpgradeRecovery
{
    /// <returns>Whether the service was changed, so that its rollout must wait for the next round.</returns>
    public static bool Apply(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        if (service is not { IsRollingBack: true, Rollback: { Upgrade: { } upgrade } rollback } || context.IsPlan)
            return false;

        var restored = slots
            .SelectMany(slot => slot.Tasks)
            .Where(task => task.Revision == service.Revision && task.CreatedAt >= rollback.At);
        if (restored.Any(task => HasProved(context, service, task)))
        {
            context.Tx.Put(service with { Rollback = rollback with { Upgrade = null } });
            return true;
        }

        // An image that lacks another service may be able to read the data.
        var state = context.Tx.State;
        if (RolloutFailure.FindFirst(context, service, slots) is not { Observed.StartedAt: not null } failed)
            return false;
        if (
            !ServiceStartPrerequisiteCheck.CanRefill(state, service)
            || state.FindRevision(service.Id, upgrade.Revision) is not { } newer
        )
            return false;

        var reason = Describe(context, service, failed, newer);
        var wayBack = DatabaseUpgrade.DescribeWayBack(
            state,
            service,
            state.FindRevision(service.Id, service.Revision)!
        );

        if (CanReturn(state, service, rollback))
            Return(
                context,
                service,
                newer,
                failed,
                $"{reason} So {service.FullName} runs {newer.Container.Image} again: correct the cause, and deploy that. {wayBack}"
            );
        else
            RolloutFailure.Halt(
                context,
                service with
                {
                    Rollback = rollback with { Upgrade = null },
                },
                new RolloutFailure(failed, $"{reason} {wayBack}")
            );
        return true;
    }

    private static bool CanReturn(Snapshot state, Service service, RecordedRollback rollback)
    {
        // Replicas that the update has not reached keep their data as it was.
        var hasUntouched = state
            .GetTasks(service.Id)
            .Any(task => task.IsInService && task.CreatedAt < rollback.At && task.Revision == service.Revision);
        return rollback is { IsRequested: false, Upgrade.HasRun: true } && !hasUntouched;
    }

    private static bool HasProved(ReconcileContext context, Service service, ServiceTask task) =>
        task is { IsInService: true, InServiceSince: { } since }
        && context.HasPassed(service.Id, service.Stack, since + RolloutReconciler.MonitorPeriod);

    private static string Describe(
        ReconcileContext context,
        Service service,
        ServiceTask failed,
        ServiceRevision newer
    ) =>
        $"{context.DescribeFailure(failed)} {service.Container.Image} may not be able to read what {newer.Container.Image} has written.";

    private static void Return(
        ReconcileContext context,
        Service service,
        ServiceRevision newer,
        ServiceTask failed,
        string why
    )
    {
        var rollback = service.Rollback!;
        var reason = $"{rollback.Reason} The rollback failed, too: {why}";
        var returned = context.Tx.RollBack(service, newer, reason, context.Now);
        context.Tx.Put(
            returned with
            {
                Rollback = returned.Rollback! with { Upgrade = null, IsReturn = true, IsOfStack = rollback.IsOfStack },
            }
        );
        context.RecordEvent(
            failed,
            EventType.ServiceRolledBack,
            $"The rollback of {service.FullName} failed, and it returns to revision {newer.Number}: {why}"
        );
    }
}
