using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Finds the networks of one machine that lie in the part of the pool of another node. Their routes are more specific than
/// that of the mesh, so the machine cannot reach containers at those addresses. Pure.
/// </summary>
internal static class HiddenSubnetFinder
{
    /// <summary>Returns the ranges in a node's part that other machines use for something else.</summary>
    public static IEnumerable<string> FindRanges(Snapshot state, Node owner)
    {
        var pool = new SubnetPool(state.Settings.AddressPool);
        return state.Nodes.SelectMany(node => node.ForeignRanges).Where(range => Hides(pool, owner, range));
    }

    /// <returns>Which containers the node cannot reach, for display; null if there are none.</returns>
    public static string? Describe(Snapshot state, Node node)
    {
        var (pool, whole) = (new SubnetPool(state.Settings.AddressPool), Ipv4Range.Parse(state.Settings.AddressPool));
        return (
            from foreign in node.ForeignRanges
            where Ipv4Range.TryParse(foreign, out var range) && range.Overlaps(whole)
            from owner in state.Nodes
            where owner.Id != node.Id && Hides(pool, owner, foreign)
            from network in state.Networks
            where network.Spec.Subnet is null
            where
                Ipv4Range.TryParse(network.Subnets.GetValueOrDefault(owner.Id), out var subnet)
                && subnet.Overlaps(Ipv4Range.Parse(foreign))
            select $"an interface or a Docker network of the machine uses {foreign}, which hides the containers of {network.Spec.Name} on node {owner.Name}"
        ).FirstOrDefault();
    }

    // The route to the whole part is that of the mesh itself.
    private static bool Hides(SubnetPool pool, Node owner, string range) =>
        pool.IsInNodeRange(owner.Index, range)
        && Ipv4Range.Parse(range).PrefixLength > NodeSubnetCalculator.PrefixLength;
}
