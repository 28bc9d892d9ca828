using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Services;

/// <summary>
/// Restarts services whose <c>depends_on</c> asks for it (<c>restart: true</c>) after the containers of the other
/// service were replaced. Each service stores which revisions it has followed, so no restart is missed or repeated.
/// </summary>
internal static class DependentServiceRestarter
{
    public static void Apply(ReconcileContext context, IEnumerable<ServiceId> ids)
    {
        var state = context.Tx.State;
        var depths = new Dictionary<ServiceId, int>();

        // Services that others depend on come first, so that each is restarted once even if several dependencies lead
        // to it.
        var dependent = ids.Select(state.Find)
            .OfType<Service>()
            .Where(s => !s.IsRemoved && s.Spec.DependsOn.Count > 0)
            .OrderBy(s => GetDependencyDepth(state, s, depths))
            .ThenBy(s => s.Id)
            .ToList();
        foreach (var service in dependent.TakeWhile(_ => !context.Tx.IsFull))
            Follow(context, service);
    }

    private static void Follow(ReconcileContext context, Service service)
    {
        var known = service.DependencyRevisions;
        var present = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var isRestarted = false;
        foreach (var dependency in service.Spec.DependsOn)
        {
            if (context.Tx.State.FindService(service.Stack, dependency.Service) is not { IsRemoved: false } other)
                continue;
            present[dependency.Service] = other.Revision;

            // A sidecar is replaced with each task that it runs beside.
            isRestarted |=
                RestartsWith(context.Tx.State, service, dependency)
                && service.Spec.Container.SidecarOf != dependency.Service
                && known.TryGetValue(dependency.Service, out var followed)
                && followed != other.Revision;
        }

        if (
            present.Count == known.Count
            && present.All(p => known.TryGetValue(p.Key, out var followed) && followed == p.Value)
        )
            return;
        var next = service with { DependencyRevisions = present };
        if (isRestarted)
            Restart(context, next);
        else
            context.Tx.Put(next);
    }

    private static void Restart(ReconcileContext context, Service service)
    {
        var restarted = context.Tx.PutRevised(
            context.Tx.State.WithNewContainers(service) with
            {
                HaltedRevision = null,
                HaltReason = null,
                UpdatedAt = context.Now,
            },
            context.Now
        );

        // A restart that follows a rollback is part of it, and must not stop at canary steps.
        var followsRollback = service.Spec.DependsOn.Any(d =>
            d.Restart
            && context.Tx.State.FindService(service.Stack, d.Service)
                is { IsRollingBack: true, Rollback.IsOfStack: true }
        );
        if (!followsRollback)
            return;
        var rollback = service.Rollback
            ?? new RecordedRollback(0, "A service that it depends on was rolled back.", context.Now)
            {
                IsRequested = true,
                IsOfStack = true,
            };
        context.Tx.Put(restarted with { Rollback = rollback with { ToRevision = restarted.Revision } });
    }

    // After the rollback of one service, two may depend on each other. They would restart each other without end.
    private static bool RestartsWith(Snapshot state, Service service, Dependency dependency) =>
        dependency.Restart
        && !DependencyFinder
            .FindAll(dependency.Service, name => state.FindService(service.Stack, name)?.Spec)
            .Contains(service.Name);

    private static int GetDependencyDepth(Snapshot state, Service service, Dictionary<ServiceId, int> depths)
    {
        if (depths.TryGetValue(service.Id, out var known))
            return known;
        return depths[service.Id] = service
            .Spec.DependsOn.Where(d => RestartsWith(state, service, d))
            .Select(d =>
                state.FindService(service.Stack, d.Service) is { } other
                    ? 1 + GetDependencyDepth(state, other, depths)
                    : 0
            )
            .DefaultIfEmpty()
            .Max();
    }
}
