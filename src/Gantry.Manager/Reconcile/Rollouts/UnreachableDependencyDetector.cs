using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Reconcile.Rollouts;

/// <summary>
/// Finds services that cannot reach a service that they depend on: their networks are separate on each node, and no task of
/// the other runs on the same node. Pure.
/// </summary>
internal static class UnreachableDependencyDetector
{
    /// <returns>One warning per pair of services, for people.</returns>
    public static IEnumerable<string> Of(Snapshot state, IEnumerable<Service> services) =>
        from service in services
        where !service.IsRemoved
        from name in service.Spec.DependsOn.Where(d => d.Condition != DependencyCondition.CompletedSuccessfully).Select(d => d.Service).Union(service.Spec.Links.Select(l => l.Service))
        let other = state.FindService(service.Stack, name)
        where other is { IsRemoved: false } && ShareOnlySeparate(state, service, other)
        let there = NodesOf(state, other)
        let apart = NodesOf(state, service).Except(there).Select(id => state.Find(id)?.Name).OfType<string>().Order(StringComparer.Ordinal).ToList()
        where apart.Count > 0 && there.Count > 0
        select $"Service '{service.Name}' cannot reach '{other.Name}' from {string.Join(", ", apart)}: none of its tasks runs there, and an internal network with IPv6 does not connect the nodes. "
            + $"Run both services on the same nodes: x-gantry: {{affinity: [{other.Name}]}}";

    private static bool ShareOnlySeparate(Snapshot state, Service one, Service other)
    {
        var shared = one.Container.Networks.Select(n => n.Network).Intersect(other.Container.Networks.Select(n => n.Network)).Select(state.FindNetwork).ToList();
        return shared.Count > 0 && shared.TrueForAll(n => n is { Spec: { External: false, IsBridge: true, SpansNodes: false } });
    }

    private static HashSet<NodeId> NodesOf(Snapshot state, Service service) =>
        [.. state.TasksOf(service.Id).Where(t => t.IsLive && t.State >= TaskState.Assigned).Select(t => t.NodeId).OfType<NodeId>()];
}
