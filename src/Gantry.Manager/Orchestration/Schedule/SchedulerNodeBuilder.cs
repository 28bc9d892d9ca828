using Gantry.Manager.State;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Builds the scheduler's view of all nodes. Held resources are read from the indexes, not from the tasks.
/// </summary>
internal static class SchedulerNodeBuilder
{
    public static IReadOnlyList<SchedulerNode> Build(Snapshot state) => Build(() => state);

    /// <param name="current">Called again whenever ports or devices in use are read.</param>
    public static IReadOnlyList<SchedulerNode> Build(Func<Snapshot> current)
    {
        var state = current();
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
                HostPorts = GetHostPorts(current, node),
                Counted = node.Facts is { GenericResources.Count: 0, Gpus: null or 0 }
                    ? []
                    : GetDiscreteResources(current, node),
            }),
        ];
    }

    private static IEnumerable<DiscreteResource> GetDiscreteResources(Func<Snapshot> current, Node node)
    {
        var state = current();
        return from task in state.GetTasksOnNode(node.Id)
            where task.HoldsResources
            let service = state.Find(task.ServiceId)
            let revision = state.FindRevision(task.ServiceId, task.Revision)
            where service is not null && revision is not null
            from need in DiscreteResource.FromSpec(service.Spec, revision.Container)
            select need;
    }

    private static IEnumerable<PortInUse> GetHostPorts(Func<Snapshot> current, Node node)
    {
        var state = current();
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
