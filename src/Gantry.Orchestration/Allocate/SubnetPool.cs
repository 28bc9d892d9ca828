using Gantry.Model.Networks;
using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Splits one private range into a part per node, and each part into a subnet per network. Pure: subnets in use are
/// stored with the networks and passed in.
/// </summary>
/// <remarks>
/// The default, 10.128.0.0/9 with a /18 per node and a /25 per network, has room for 512 nodes with 127 networks of 126
/// containers each. Engines with their own default pools run out after about 30 networks.
/// </remarks>
internal sealed class SubnetPool
{
    public const string DefaultPool = "10.128.0.0/9";
    public const int DefaultNodePrefix = NodeSubnetCalculator.PrefixLength;
    public const int DefaultNetworkPrefix = 25;

    // A smaller network has no room for a gateway and a container.
    private const int MaxNetworkPrefixLength = 29;

    private readonly Ipv4Range _pool;
    private readonly int _nodePrefix;
    private readonly int _networkPrefix;
    private readonly List<Ipv4Range> _foreign;

    /// <param name="foreign">
    /// Ranges in use by others, for example routes of the hosts: never allocated, never accepted. Anything but IPv4 is
    /// ignored.
    /// </param>
    /// <exception cref="FormatException">
    /// The pool is not an IPv4 network, or the prefixes do not nest; the message says which.
    /// </exception>
    public SubnetPool(
        string pool = DefaultPool,
        int nodePrefix = DefaultNodePrefix,
        int networkPrefix = DefaultNetworkPrefix,
        IReadOnlyList<string>? foreign = null
    )
    {
        _pool = Ipv4Range.Parse(pool);
        if (nodePrefix < _pool.PrefixLength || networkPrefix < nodePrefix || networkPrefix > MaxNetworkPrefixLength)
        {
            throw new FormatException(
                $"Address pool {pool} cannot be divided into /{nodePrefix} per node and /{networkPrefix} per network: "
                    + $"each prefix must be at least as long as the previous one, and at most /{MaxNetworkPrefixLength}."
            );
        }

        _nodePrefix = nodePrefix;
        _networkPrefix = networkPrefix;
        _foreign = ParseRanges(foreign ?? []);
    }

    /// <summary>
    /// The maximum number of nodes: one per part of the pool. With four or more parts, the last is reserved; see
    /// <see cref="NodeSubnetCalculator.GetVirtualRange"/>.
    /// </summary>
    public int MostNodes => Parts >= 4 ? Parts - 1 : Parts;

    /// <summary>
    /// The number of subnets per node. This is one less than would fit: the last is the node's own, for its address in
    /// the mesh.
    /// </summary>
    public int SubnetsPerNode => (1 << (_networkPrefix - _nodePrefix)) - 1;

    /// <param name="nodeIndex"><c>Node.Index</c>.</param>
    /// <param name="taken">All subnets allocated on this node or written in files; ranges elsewhere do no harm.</param>
    /// <returns>The lowest free subnet.</returns>
    public SubnetAllocation Allocate(int nodeIndex, string network, IReadOnlyList<string> taken)
    {
        if (nodeIndex < 0 || nodeIndex >= MostNodes)
        {
            return new SubnetAllocation.Exhausted(
                $"No free address range for network '{network}': address pool {_pool} has room for {MostNodes} nodes with a /{_nodePrefix} each, "
                    + $"and this node is number {nodeIndex + 1}. Set a larger pool with 'gantry cluster update --address-pool'."
            );
        }

        var ranges = ParseRanges(taken);
        for (var i = 0; i < SubnetsPerNode; i++)
        {
            var subnet = GetSubnet(nodeIndex, i);
            if (!ranges.Exists(subnet.Overlaps) && !_foreign.Exists(subnet.Overlaps))
                return new SubnetAllocation.AllocatedSubnet(subnet.ToString());
        }

        var usage = GetUsage(nodeIndex, taken);
        return new SubnetAllocation.Exhausted(
            $"No free address range for network '{network}': {usage.Range} has {usage.Total} ranges of /{_networkPrefix}, {usage.Used} in use "
                + $"and {usage.Blocked} overlapping with other networks. Remove a network, or set another pool with 'gantry cluster update --address-pool'."
        );
    }

    /// <exception cref="ArgumentOutOfRangeException">The pool has no part for this node.</exception>
    public NodeAddressRangeUtilization GetUsage(int nodeIndex, IReadOnlyList<string> taken)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(nodeIndex);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(nodeIndex, MostNodes);
        var ranges = ParseRanges(taken);
        var (used, blocked) = (0, 0);
        for (var i = 0; i < SubnetsPerNode; i++)
        {
            var subnet = GetSubnet(nodeIndex, i);
            if (ranges.Exists(subnet.Overlaps))
                used++;
            else if (_foreign.Exists(subnet.Overlaps))
                blocked++;
        }

        return new NodeAddressRangeUtilization(GetNodeRange(nodeIndex).ToString(), used, blocked, SubnetsPerNode);
    }

    /// <summary>Whether a subnet belongs to the node's part of the pool.</summary>
    public bool IsInNodeRange(int nodeIndex, string subnet) =>
        nodeIndex >= 0
        && nodeIndex < MostNodes
        && Ipv4Range.TryParse(subnet, out var range)
        && GetNodeRange(nodeIndex) is var part
        && part.First <= range.First
        && range.Last <= part.Last;

    /// <summary>Whether a subnet that a file asks for may be used on a node.</summary>
    /// <returns>The reason for refusal, or null if the subnet is allowed.</returns>
    public string? ValidateSubnet(string subnet, IReadOnlyList<string> taken)
    {
        if (!Ipv4Range.TryParseExact(subnet, out var range))
            return $"'{subnet}' is not a valid IPv4 network. Use CIDR notation without host bits, for example 172.30.0.0/24.";
        if (_foreign.FindIndex(range.Overlaps) is >= 0 and var foreign)
            return $"Subnet {range} overlaps with {_foreign[foreign]}, which is in use outside of Gantry. Choose another one.";

        var ranges = ParseRanges(taken);
        return ranges.FindIndex(range.Overlaps) is >= 0 and var used
            ? $"Subnet {range} overlaps with {ranges[used]} of another network. Choose another one."
            : null;
    }

    /// <summary>Whether a range can be used as the cluster's address pool.</summary>
    /// <returns>The reason for refusal, or null if the pool is usable.</returns>
    public static string? ValidatePool(string pool, IEnumerable<Node> nodes)
    {
        if (!Ipv4Range.TryParseExact(pool, out var range))
            return $"'{pool}' is not a valid IPv4 network. Use CIDR notation without host bits, for example {DefaultPool}.";
        if (range.PrefixLength > DefaultNodePrefix)
            return $"Address pool {pool} is too small: each node needs a /{DefaultNodePrefix}. Use a prefix length of at most {DefaultNodePrefix}.";
        if (
            nodes.FirstOrDefault(node => NodeSubnetCalculator.FindNodeIndex(pool, node.Address) is not null) is
            { } inside
        )
            return $"Address pool {pool} contains {inside.Address}, the address of node {inside.Name}. Choose a range that your network does not use.";
        var (capacity, highest) = (
            new SubnetPool(pool).MostNodes,
            nodes.Select(n => n.Index + 1).DefaultIfEmpty(0).Max()
        );
        return capacity >= highest
            ? null
            : $"Address pool {pool} has room for {capacity} nodes with a /{DefaultNodePrefix} each, but this cluster already has node number {highest}. Use a larger pool.";
    }

    private static List<Ipv4Range> ParseRanges(IReadOnlyList<string> cidrs)
    {
        var ranges = new List<Ipv4Range>(cidrs.Count);
        foreach (var cidr in cidrs)
        {
            if (Ipv4Range.TryParse(cidr, out var range))
                ranges.Add(range);
        }

        return ranges;
    }

    private int Parts => 1 << (_nodePrefix - _pool.PrefixLength);

    private Ipv4Range GetNodeRange(int nodeIndex) =>
        new(_pool.First + ((uint)nodeIndex << (32 - _nodePrefix)), _nodePrefix);

    private Ipv4Range GetSubnet(int nodeIndex, int index) =>
        new(GetNodeRange(nodeIndex).First + ((uint)index << (32 - _networkPrefix)), _networkPrefix);
}

/// <summary>The subnet for one network on one node, or why none is available.</summary>
internal abstract record SubnetAllocation
{
    private SubnetAllocation() { }

    /// <param name="Subnet">The subnet in CIDR notation, as <c>Network.Subnets</c> stores it.</param>
    internal sealed record AllocatedSubnet(string Subnet) : SubnetAllocation;

    /// <param name="Reason">A message that says what is full and what to do.</param>
    internal sealed record Exhausted(string Reason) : SubnetAllocation;
}

/// <summary>How much of a node's range is allocated.</summary>
/// <param name="Range">The node's part of the pool, CIDR.</param>
/// <param name="Blocked">
/// The number of subnets that are overlapped by foreign ranges, and therefore never allocated.
/// </param>
internal sealed record NodeAddressRangeUtilization(string Range, int Used, int Blocked, int Total)
{
    public int Free => Total - Used - Blocked;
}
