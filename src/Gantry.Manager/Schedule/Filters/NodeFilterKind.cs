using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Manager.Schedule.Filters;

/// <summary>The filters that can reject a node.</summary>
internal enum NodeFilterKind
{
    /// <summary>The node is down, or its engine does not respond.</summary>
    State,

    /// <summary>The node is paused or drained.</summary>
    Availability,
    Platform,
    Constraint,
    Cpu,
    Memory,
    Disk,

    /// <summary>There is no disk space for another image, regardless of reservations.</summary>
    DiskFull,
    Gpu,
    Generic,
    Replicas,
    Port,
    Volume,

    /// <summary>A required service does not run there.</summary>
    Affinity,

    /// <summary>An excluded service runs there.</summary>
    AntiAffinity,
}

/// <summary>
/// Allows only tasks whose image is already present on a node with a full disk: a container that ended there can
/// restart, even in a cluster of one node.
/// </summary>
internal static class DiskFullFilter
{
    public static bool Passes(in CandidateNode candidate) => !candidate.Load.Node.IsDiskFull || candidate.Query.HasImage(candidate.Index);

    public static (string Reason, string Change) Refusal(in CandidateNode candidate)
    {
        var node = candidate.Load.Node;
        return ($"disk: {QuantityFormatter.Bytes(node.Usage.DiskUsedBytes)} of {QuantityFormatter.Bytes(node.Facts.DiskBytes)} used, and the image is not on the node yet", "free disk space there");
    }
}

/// <summary><c>max_replicas_per_node</c>.</summary>
internal static class ReplicaLimitFilter
{
    public static bool Passes(in CandidateNode candidate) =>
        candidate.Query.Request.Placement.MaxReplicasPerNode is var most
        && (most <= 0 || candidate.ServiceTasks < most);

    public static string Reason(in CandidateNode candidate) =>
        $"max_replicas_per_node {candidate.Query.Request.Placement.MaxReplicasPerNode}: "
        + $"has {candidate.ServiceTasks} of {candidate.Query.Service}";

    public static string Change(in CandidateNode candidate) =>
        $"raise max_replicas_per_node to {candidate.ServiceTasks + 1}";
}

/// <summary>Requires the GPUs and generic resources that a task reserves to be free.</summary>
internal static class DiscreteResourceFilter
{
    public static bool Passes(in CandidateNode candidate)
    {
        foreach (var need in candidate.Query.Request.Counted)
        {
            if (IsMissing(candidate, need))
                return false;
        }

        return true;
    }

    public static int RefusingFilters(in CandidateNode candidate)
    {
        var refusing = 0;
        foreach (var need in candidate.Query.Request.Counted)
            refusing |= IsMissing(candidate, need) ? 1 << (int)FilterOf(need) : 0;
        return refusing;
    }

    /// <summary>One entry per resource of which too few are free.</summary>
    public static IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> Refusals(CandidateNode candidate)
    {
        var facts = candidate.Load.Node.Facts;
        foreach (var need in candidate.Query.Request.Counted.Where(need => IsMissing(candidate, need)))
        {
            var (needed, free, all) = (need.AmountOn(facts), Math.Max(0, FreeOf(candidate, need) ?? 0), need.CapacityOf(facts) ?? 0);
            yield return (
                FilterOf(need),
                $"{need.Name}: needs {needed}, {free} of {all} free",
                free > 0 ? $"reserve at most {need.Words(free)}" : all >= needed ? $"free {need.Words(needed)}" : need.ToAdd(needed));
        }
    }

    private static NodeFilterKind FilterOf(DiscreteResource need) => need.IsGpu ? NodeFilterKind.Gpu : NodeFilterKind.Generic;

    private static bool IsMissing(in CandidateNode candidate, DiscreteResource need) =>
        FreeOf(candidate, need) is { } free && need.AmountOn(candidate.Load.Node.Facts) > free;

    private static long? FreeOf(in CandidateNode candidate, DiscreteResource need) => candidate.Load.Counted.FreeOf(need, candidate.Slot?.Replaces ?? []);
}

/// <summary>Checks the services that must run on the node, and those that must not.</summary>
internal static class AffinityFilter
{
    public static int RefusingFilters(in CandidateNode candidate)
    {
        var refusing = 0;
        foreach (var (neighbour, _) in candidate.Query.Neighbourhood?.Broken(candidate.Index) ?? [])
            refusing |= 1 << (int)FilterOf(neighbour);
        return refusing;
    }

    public static IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> Refusals(CandidateNode candidate)
    {
        foreach (var (neighbour, tasks) in candidate.Query.Neighbourhood?.Broken(candidate.Index) ?? [])
        {
            var other = neighbour.Service;
            yield return neighbour.Rule switch
            {
                AffinityKind.MustBe => (NodeFilterKind.Affinity, $"affinity: needs a task of {other}, has none", $"run a task of {other} there"),
                AffinityKind.MustNotBeForIt => (
                    NodeFilterKind.AntiAffinity,
                    $"anti-affinity of {other}: has {tasks} of its tasks, which must not run with {candidate.Query.Service}",
                    $"move {other} to another node"),
                AffinityKind.MustNotBe => (NodeFilterKind.AntiAffinity, $"anti-affinity: must not run with {other}, has {tasks} of its tasks", $"move {other} to another node"),
                AffinityKind.Weighs => throw new InvalidOperationException($"An optional affinity cannot exclude a node: {neighbour}."),
                _ => throw new ArgumentOutOfRangeException(nameof(candidate), neighbour.Rule, "No such rule."),
            };
        }
    }

    private static NodeFilterKind FilterOf(ResolvedServiceAffinity neighbour) =>
        neighbour.Rule == AffinityKind.MustBe ? NodeFilterKind.Affinity : NodeFilterKind.AntiAffinity;
}

/// <summary>
/// Checks ports published in host mode: each can be bound once per address and protocol, and "every address" conflicts
/// with any address.
/// </summary>
internal static class HostPortFilter
{
    public static bool Passes(in CandidateNode candidate)
    {
        var ports = candidate.Query.HostPorts;
        for (var i = 0; i < ports.Count; i++)
        {
            if (candidate.Load.HolderOf(ports[i], candidate.Slot) is not null)
                return false;
        }

        return true;
    }

    /// <summary>One entry per port that is in use.</summary>
    public static IEnumerable<(string Reason, string Change)> Refusals(CandidateNode candidate)
    {
        foreach (var port in candidate.Query.HostPorts)
        {
            if (candidate.Load.HolderOf(port, candidate.Slot) is not { } holder)
                continue;

            var wanted = $"{port.Published}/{port.Protocol} on {AddressOf(port)}";
            var where = AddressOf(holder) == AddressOf(port) ? "" : $" on {AddressOf(holder)}";
            yield return (
                $"port {wanted} is in use by {holder.Holder}{where}",
                $"free port {port.Published}/{port.Protocol}, in use by {holder.Holder}");
        }
    }

    private static string AddressOf(PublishedPort port) => port.HostIp is null or "" ? "0.0.0.0" : port.HostIp;

    private static string AddressOf(PortInUse port) => port.HostIp is null or "" ? "0.0.0.0" : port.HostIp;
}

/// <summary>Places tasks that use a local volume on the node that holds its data.</summary>
internal static class VolumeFilter
{
    public static bool Passes(in CandidateNode candidate, VolumeLocations homes)
    {
        var volumes = candidate.Query.Volumes;
        for (var i = 0; i < volumes.Count; i++)
        {
            if (!homes.Admit(volumes[i], candidate.Index))
                return false;
        }

        return candidate.Query.Request.VolumeRefusals is var refusals && (refusals.Count == 0 || !refusals.ContainsKey(candidate.Load.Node.Id));
    }

    /// <summary>One entry per volume whose data is on another node.</summary>
    public static IEnumerable<(string Reason, string Change)> Refusals(CandidateNode candidate, SchedulingCycle set)
    {
        var node = candidate.Load.Node;
        if (candidate.Query.Request.VolumeRefusals.TryGetValue(node.Id, out var refusal))
            yield return refusal;
        foreach (var volume in candidate.Query.Volumes.Where(volume => !set.Volumes.Admit(volume, candidate.Index)))
            yield return DescribeRefusal(volume, [.. set.Volumes.Of(volume).Select(home => set.Nodes[home].Node)], node);
    }

    /// <summary>Says that the data of a volume is on other nodes than this one.</summary>
    /// <param name="isPerNode">Each replica has its own data, so a stale copy may be that of another one.</param>
    public static (string Reason, string Change) DescribeRefusal(string volume, List<Node> homes, Node node, bool isPerNode = false)
    {
        var names = string.Join(", ", homes.Select(n => n.Name).Order(StringComparer.Ordinal));
        var useStale = !isPerNode && node.VolumeCopies.Any(copy => copy.Name == volume && copy.State == Model.Volumes.VolumeCopyState.Stale)
            ? $" use the older data of the stale copy (gantry volume use {volume} --node {node.Name}),"
            : "";
        return homes.TrueForAll(n => n.State == NodeState.Down)
            ? ($"the data of volume {volume} is on {names}, which {(homes.Count == 1 ? "is" : "are")} down", $"bring {names} back with its data,{useStale} or restore a backup (gantry volume restore {volume} FILE --node {node.Name} --use)")
            : ($"the data of volume {volume} is on {names}", $"move the volume there (gantry volume move {volume} --to {node.Name})");
    }
}
