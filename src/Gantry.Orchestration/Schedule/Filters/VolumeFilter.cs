using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>Places tasks that use a local volume on the node that holds its data.</summary>
internal static class VolumeFilter
{
    public static bool Accepts(in CandidateNode candidate, VolumeLocations homes)
    {
        var volumes = candidate.Query.Volumes;
        for (var i = 0; i < volumes.Count; i++)
        {
            if (!homes.Admit(volumes[i], candidate.Index))
                return false;
        }

        return candidate.Query.Request.VolumeRefusals is var rejections
            && (rejections.Count == 0 || !rejections.ContainsKey(candidate.Load.Node.Id));
    }

    /// <summary>One entry per volume whose data is on another node.</summary>
    public static IEnumerable<(string Reason, string Change)> GetRejections(
        CandidateNode candidate,
        SchedulingCycle cycle
    )
    {
        var node = candidate.Load.Node;
        if (candidate.Query.Request.VolumeRefusals.TryGetValue(node.Id, out var rejection))
            yield return rejection;
        foreach (var volume in candidate.Query.Volumes.Where(volume => !cycle.Volumes.Admit(volume, candidate.Index)))
            yield return DescribeRejection(
                volume,
                [.. cycle.Volumes.GetNodes(volume).Select(home => cycle.Nodes[home].Node)],
                node
            );
    }

    /// <summary>Says that the data of a volume is on other nodes than this one.</summary>
    /// <param name="isPerNode">Each replica has its own data, so a stale copy may be that of another one.</param>
    public static (string Reason, string Change) DescribeRejection(
        string volume,
        List<Node> homes,
        Node node,
        bool isPerNode = false
    )
    {
        var names = string.Join(", ", homes.Select(n => n.Name).Order(StringComparer.Ordinal));
        var useStale =
            !isPerNode
            && node.VolumeCopies.Any(copy => copy.Name == volume && copy.State == Model.Volumes.VolumeCopyState.Stale)
                ? $" use the older data of the stale copy (gantry volume use {volume} --node {node.Name}),"
                : "";
        return homes.TrueForAll(n => n.State == NodeState.Down)
            ? (
                $"the data of volume {volume} is on {names}, which {(homes.Count == 1 ? "is" : "are")} down",
                $"bring {names} back with its data,{useStale} or use a standby copy or a backup (gantry volume failover {volume})"
            )
            : (
                $"the data of volume {volume} is on {names}",
                $"move the volume there (gantry volume move {volume} --to {node.Name})"
            );
    }
}
