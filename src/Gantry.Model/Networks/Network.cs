using System.Collections.ObjectModel;
using Gantry.Model.Ids;

namespace Gantry.Model.Networks;

/// <summary>A network of the cluster and its subnet on each node.</summary>
/// <param name="Stack">Null for an external network, and for one from <c>gantry network create</c>.</param>
/// <param name="Subnets">CIDR by node, a /25 each unless the file specifies one. Written only by Allocate.</param>
public sealed record Network(string? Stack, NetworkSpec Spec, IReadOnlyDictionary<NodeId, string> Subnets)
{
    /// <summary>Deleted once no task uses it any more.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>
    /// Why a node cannot get a subnet, or a replacement for one that it cannot use, for display. Written only by
    /// Allocate.
    /// </summary>
    public IReadOnlyDictionary<NodeId, string> Problems
    {
        get;
        init => field = value ?? ReadOnlyDictionary<NodeId, string>.Empty;
    } = ReadOnlyDictionary<NodeId, string>.Empty;

    /// <summary>
    /// The blocks of the file's subnet from which each node gives addresses, CIDR. Empty unless
    /// <see cref="NetworkSpec.HasOneSubnet"/>. Written only by Allocate.
    /// </summary>
    public IReadOnlyDictionary<NodeId, IReadOnlyList<string>> Blocks
    {
        get;
        init => field = value ?? ReadOnlyDictionary<NodeId, IReadOnlyList<string>>.Empty;
    } = ReadOnlyDictionary<NodeId, IReadOnlyList<string>>.Empty;

    /// <summary>The same for the IPv6 subnet, which is always one on all nodes. Written only by Allocate.</summary>
    public IReadOnlyDictionary<NodeId, IReadOnlyList<string>> Ipv6Blocks
    {
        get;
        init => field = value ?? ReadOnlyDictionary<NodeId, IReadOnlyList<string>>.Empty;
    } = ReadOnlyDictionary<NodeId, IReadOnlyList<string>>.Empty;

    public string Name => Spec.Name;
}
