using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Builds the scheduler's view of all nodes. Held resources are read from the indexes, not from the tasks.
/// </summary>
internal static class SchedulerNodeBuilder
{
    public static IReadOnlyList<SchedulerNode> Build(Snapshot state)
    {
        var volumes = (from volume in state.Volumes from home in volume.Homes select (home.Node, volume.Name)).ToLookup(
            home => home.Node,
            home => home.Name
        );
        return
        [
            .. state.Nodes.Select(node => new SchedulerNode(node)
            {
                Held = state.GetReservedResources(node.Id),
                Tasks = state.CountReservingTasks(node.Id),
                Volumes = volumes.Contains(node.Id) ? [.. volumes[node.Id]] : [],
                HostPorts = GetHostPorts(state, node),
                Counted = node.Facts is { GenericResources.Count: 0, Gpus: null or 0 }
                    ? []
                    : GetDiscreteResources(state, node),
            }),
        ];
    }

    private static IEnumerable<DiscreteResource> GetDiscreteResources(Snapshot state, Node node) =>
        from task in state.GetTasksOnNode(node.Id)
        where task.HoldsResources
        let service = state.Find(task.ServiceId)
        let revision = state.FindRevision(task.ServiceId, task.Revision)
        where service is not null && revision is not null
        from need in DiscreteResource.FromSpec(service.Spec, revision.Container)
        select need;

    private static IEnumerable<PortInUse> GetHostPorts(Snapshot state, Node node)
    {
        foreach (var task in state.GetTasksOnNode(node.Id).Where(t => t.HoldsResources))
        {
            foreach (var port in state.FindRevision(task.ServiceId, task.Revision)?.Container.HostPorts ?? [])
            {
                if (port.Published > 0)
                    yield return new PortInUse(port.HostIp, port.Published, port.Protocol, task.Name, task.Id);
            }
        }
    }
}
