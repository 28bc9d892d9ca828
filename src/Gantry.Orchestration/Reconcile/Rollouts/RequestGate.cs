using Gantry.Model.Services;
using Gantry.Orchestration.Usage;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Holds an update while its requests are judged (decision 0077). Each wait has an end, so an update goes on also if
/// nothing counts its requests.
/// </summary>
internal static class RequestGate
{
    /// <summary>Whether the old tasks must stay, and the update must not end.</summary>
    public static bool Holds(ReconcileContext context, Service service)
    {
        if (context.IsPlan || RequestLimit.Find(service) is not { } limit)
            return false;
        return AwaitsVerdict(context, service)
            || (
                limit.Watch is { } watch
                && IsAhead(context, service, RequestLimit.FindServingSince(context.Tx.State, service) + watch)
            );
    }

    /// <summary>Whether the new tasks are suspected of failing, so that no further ones may start.</summary>
    public static bool AwaitsVerdict(ReconcileContext context, Service service) =>
        !context.IsPlan && IsAhead(context, service, RequestLimit.FindCheck(service)?.HoldsUntil);

    private static bool IsAhead(ReconcileContext context, Service service, DateTimeOffset? end)
    {
        if (!(end > context.Now))
            return false;
        context.Schedule.Schedule(service.Id, end.Value);
        context.Schedule.Schedule(service.Stack, end.Value);
        return true;
    }
}
