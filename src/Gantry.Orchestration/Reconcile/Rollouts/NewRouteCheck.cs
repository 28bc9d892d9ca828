using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Judges the routes that a change has added or given another port. Each is proven once a task of the current revision
/// listens on its port. See decision 0082.
/// </summary>
internal static class NewRouteCheck
{
    /// <summary>Deletes each <see cref="Service.RouteChange"/> of a stack that no unproven route needs any more.</summary>
    public static void EndProven(ReconcileContext context, string stack)
    {
        var state = context.Tx.State;
        var changed = state.GetServices(stack).Where(service => service.RouteChange is not null).ToList();
        // A route goes back to the service that had it if its successor fails.
        if (changed.Exists(service => service.AwaitsSuccessors))
            return;
        if (changed.Count == 0 || state.FindStack(stack) is not { } stored || stored.AppliedRevision != stored.Revision)
            return;

        var unproven = changed.ToDictionary(service => service.Id, service => FindUnproven(context, service));
        var replacements = unproven.Values.SelectMany(routes => routes).ToList();
        foreach (var service in changed.TakeWhile(_ => !context.Tx.IsFull))
        {
            var servesForAnother = service.RouteChange!.Previous.Any(old => replacements.Exists(old.Covers));
            if (unproven[service.Id].Count == 0 && !servesForAnother)
                context.Tx.Put(service with { RouteChange = null });
        }
    }

    public static bool IsWaiting(ReconcileContext context, Service service) => FindUnproven(context, service).Count > 0;

    /// <summary>Whether this new task must not replace an old one yet.</summary>
    public static bool Holds(ReconcileContext context, ServiceTask task) =>
        context.Tx.State.Find(task.ServiceId) is { RouteChange: not null } service
        && task.IsInService
        && task.Revision == service.Revision
        && IsWaiting(context, service);

    /// <returns>Null until the release's deadline has passed, unless waiting is of no use.</returns>
    public static RolloutFailure? FindFailure(ReconcileContext context, Service service)
    {
        var unproven = FindUnproven(context, service);
        if (unproven.Count == 0 || ListServing(context, service).MinBy(t => t.InServiceSince) is not { } task)
            return null;
        if (ClosedPortFormatter.Describe(task, unproven) is not { } reason)
            return null;
        if (unproven.Exists(route => task.Observed.Ports!.Resolve(route.Port) is null))
            return new RolloutFailure(task, $"{task.Name}: {reason}.");

        var since = new[] { service.UpdatedAt, task.InServiceSince, context.WatchedSince }.Max()!.Value;
        var deadline = service.Release.EffectiveDeadline;
        return context.HasPassed(service.Id, service.Stack, since + deadline)
            ? new RolloutFailure(task, $"{task.Name} was not ready within {deadline.TotalSeconds:0} s: {reason}.")
            : null;
    }

    private static List<IngressRoute> FindUnproven(ReconcileContext context, Service service)
    {
        if (service.RouteChange is not { } change || context.IsPlan || !IsJudged(service))
            return [];

        var tasks = ListServing(context, service);
        var reports = tasks.Select(task => task.Observed.Ports).OfType<TaskPorts>().ToList();
        if (tasks.Count > 0 && reports.Count == 0)
        {
            // A worker that cannot read the sockets of a container reports no ports, which must not fail its release.
            var since = tasks.Select(task => task.InServiceSince).Append(change.At).Max()!.Value;
            if (context.HasPassed(service.Id, service.Stack, since + TaskStabilityCheck.PublishTimeout))
                return [];
        }

        return [.. service.GetNewRoutes().Where(route => !reports.Exists(ports => ports.IsListening(route.Port)))];
    }

    private static bool IsJudged(Service service) =>
        service is { WantedReplicas: > 0, FileSpec.Mode.IsJob: false, FailureAction: not UpdateFailureAction.Continue };

    private static List<ServiceTask> ListServing(ReconcileContext context, Service service) =>
        [.. SlotTasks.GetCurrentTasks(context.Tx.State, service).Where(task => task.IsInService)];
}
