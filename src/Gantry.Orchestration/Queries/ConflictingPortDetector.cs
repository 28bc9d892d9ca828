using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>
/// Finds published ports of a service that another process holds on nodes where the service runs. Pure.
/// </summary>
internal static class ConflictingPortDetector
{
    /// <returns>A description of the conflict, without a full stop; null when there is no conflict.</returns>
    public static string? DescribeConflict(Snapshot state, Service service) => FindConflict(state, service).Description;

    /// <returns>Nulls when there is no conflict.</returns>
    public static (string? Description, DateTimeOffset? Since) FindConflict(Snapshot state, Service service)
    {
        if (service.Spec.Ports.Count == 0 || service.IsStopped || service.IsRemoved)
            return default;
        var published = new Lazy<HashSet<(int, string)>>(() =>
            [.. service.PublishedPorts.Select(p => (p.Published, p.Protocol))]
        );
        var conflicts =
            from task in state.GetTasks(service.Id)
            where task.IsLive
            let node = task.NodeId is { } id ? state.Find(id) : null
            where node is not null
            from port in node.HeldPorts
            where
                port.Stack == service.Stack
                && port.Service == service.Name
                && published.Value.Contains((port.Port, port.Protocol))
            select (
                $"port {port.Port}/{port.Protocol} of node {node.Name} is in use by {port.Holder}",
                node.PortsHeldSince
            );
        return conflicts.FirstOrDefault();
    }
}
