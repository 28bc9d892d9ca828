using System.Net;

namespace Gantry.Model.Networks;

/// <summary>
/// Rules for the part of the address pool that belongs to a node. Its networks get their subnets from it.
/// </summary>
public static class NodeSubnetCalculator
{
    public const int PrefixLength = 18;

    /// <summary>
    /// The offset of the node's address from the end of its range. The last subnet of the range is reserved for the
    /// node.
    /// </summary>
    private const uint OwnFromEnd = 127;

    /// <summary>Returns the index of the node whose part of the pool has this address; null if it is outside, or no address.</summary>
    public static int? FindNodeIndex(string pool, string? address) =>
        Ipv4Range.TryParse($"{address}/32", out var own) && Ipv4Range.Parse(pool) is var whole && whole.Overlaps(own)
            ? (int)((own.First - whole.First) >> (32 - PrefixLength))
            : null;

    /// <param name="pool">CIDR, IPv4.</param>
    /// <param name="nodeIndex"><c>Node.Index</c>.</param>
    public static IPNetwork GetNodeRange(string pool, int nodeIndex) =>
        new(IPNetwork.Parse(pool).GetAddressAt((uint)nodeIndex << (32 - PrefixLength)), PrefixLength);

    /// <summary>The address at which a node itself takes part in the mesh.</summary>
    public static IPAddress GetNodeAddress(IPNetwork range) => range.GetAddressAt(range.GetSize() - OwnFromEnd);

    /// <summary>
    /// The range of virtual addresses, each of which stands for the replicas of a service: the last part of the pool,
    /// which no node gets. Null for a pool of less than four parts.
    /// </summary>
    public static IPNetwork? GetVirtualRange(string pool) =>
        PrefixLength - IPNetwork.Parse(pool).PrefixLength is >= 2 and var bits
            ? GetNodeRange(pool, (1 << bits) - 1)
            : null;
}
