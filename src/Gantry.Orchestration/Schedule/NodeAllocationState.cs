using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Schedule;

/// <summary>The load of a node while a cycle places tasks on it.</summary>
internal sealed class NodeAllocationState(SchedulerNode view, ulong ringPlace)
{
    private readonly AllocatedNodeResources _allocated = new(view.Node.Id, ResourceAmount.FromReservation(view.Held));
    private Dictionary<int, List<PortInUse>>? _ports;
    private AllocatedDiscreteResources? _counted;

    public Node Node { get; } = view.Node;

    public ulong RingPlace => ringPlace;

    public ResourceAmount Capacity { get; } =
        new(view.Node.Facts.Cpus * ResourceAmount.NanosPerCore, view.Node.Facts.MemoryBytes, view.Node.Facts.DiskBytes);

    public ResourceAmount Held => _allocated.Held;

    // Few tasks ask for a port: ports in use are only read when needed.
    private Dictionary<int, List<PortInUse>> Ports =>
        _ports ??= view.HostPorts.GroupBy(port => port.Port).ToDictionary(same => same.Key, same => same.ToList());

    public AllocatedDiscreteResources Counted => _counted ??= new AllocatedDiscreteResources(Node, view.Counted);

    public int Tasks { get; private set; } = view.Tasks;

    /// <summary>CPU reserved by tasks placed in this cycle, which measured usage cannot include yet.</summary>
    public long CpuNanosPlaced { get; private set; }

    /// <summary>The resources that the node regains from the tasks that the slot's new task replaces.</summary>
    public FreedResources GetFreedResources(PreparedPlacementRequest query, PendingTask? slot)
    {
        if (slot is null || slot.Replaces.Count == 0)
            return default;

        var tasks = 0;
        var live = 0;
        foreach (var task in slot.Replaces)
        {
            if (task.Node != Node.Id)
                continue;
            tasks++;
            live += query.IsCounted(task) ? 1 : 0;
        }

        return tasks == 0 ? default : new FreedResources(_allocated.GetReleased(slot.Replaces), tasks, live);
    }

    /// <returns>
    /// What holds the port that <paramref name="desired"/> needs; null when the port is free, or its holder is being
    /// replaced.
    /// </returns>
    public PortInUse? FindPortHolder(PublishedPort desired, PendingTask? slot) =>
        Ports
            .GetValueOrDefault(desired.Published)
            ?.Find(port => port.ConflictsWith(desired) && !IsReplaced(port.Task, slot));

    public int GetReservedShare(ResourceAmount released) => ReservedShare.Compute(Held - released, Capacity);

    public void Assign(PreparedPlacementRequest query, PendingTask slot)
    {
        var beyond = _allocated.Add(query.Need, slot.Replaces);
        CpuNanosPlaced += beyond.CpuNanos;
        Tasks++;
        for (var i = 0; i < query.Request.Counted.Count; i++)
            Counted.Add(query.Request.Counted[i], slot.Replaces);
        for (var i = 0; i < query.HostPorts.Count; i++)
        {
            var port = query.HostPorts[i];
            var name = slot.Slot > 0 ? $"{query.Service}.{slot.Slot}" : $"{query.Service}.{Node.Id}";
            Ports[port.Published] =
            [
                .. Ports.GetValueOrDefault(port.Published) ?? [],
                new(port.HostIp, port.Published, port.Protocol, name, slot.Task),
            ];
        }
    }

    private static bool IsReplaced(TaskId? holder, PendingTask? slot) =>
        slot is not null && holder is { } task && slot.Replaces.Any(replaced => replaced.Id == task);
}

/// <summary>The resources that a node regains from tasks that end before the new one starts.</summary>
/// <param name="LiveTasks">How many of these tasks are included in the service's count.</param>
internal readonly record struct FreedResources(ResourceAmount Amount, int Tasks, int LiveTasks);

/// <summary>A port of a node that is in use.</summary>
/// <param name="HostIp">The host address, or null for all addresses.</param>
/// <param name="Holder">User-facing text: a task's name, or a description of the foreign process.</param>
/// <param name="Task">
/// Null for a port held by a foreign process: it counts as in use until the worker reports otherwise.
/// </param>
internal sealed record PortInUse(string? HostIp, int Port, string Protocol, string Holder, TaskId? Task = null)
{
    public bool ConflictsWith(PublishedPort desired) =>
        Port == desired.Published
        && string.Equals(Protocol, desired.Protocol, StringComparison.OrdinalIgnoreCase)
        && PublishedPort.SharesAddress(HostIp, desired.HostIp);
}
