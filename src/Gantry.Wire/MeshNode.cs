using Gantry.Model.Ids;

namespace Gantry.Wire;

/// <summary>A node as others reach it.</summary>
/// <param name="Address">IP address or host name.</param>
/// <param name="Range">The node's part of the address pool, CIDR.</param>
public sealed record MeshNode(NodeId Id, string Name, string Address, string Range)
{
    /// <summary>
    /// WireGuard's public key, base64. Null: the node has none, so others reach it only without encryption.
    /// </summary>
    public string? PublicKey { get; init; }

    /// <summary>
    /// Further addresses of its containers, in subnets that files set for all nodes, CIDR. Two nodes never have the
    /// same.
    /// </summary>
    public IReadOnlyList<string> Blocks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The same for IPv6.</summary>
    public IReadOnlyList<string> Ipv6Blocks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>UDP port on which it receives WireGuard packets.</summary>
    public int Port { get; init; }

    /// <summary>Its own end of the mesh does not work, so no client is sent to its containers.</summary>
    public bool IsUnreachable { get; init; }

    /// <summary>The names of the nodes whose packets do not reach it, even if they receive its own. Null: none.</summary>
    public IReadOnlyList<string>? SilentPeers { get; init; }

    /// <summary>It gets no assignments, so its routes may be out of date.</summary>
    public bool IsDown { get; init; }

    /// <summary>While it is down, the volumes of which it has a stale copy. Null: none.</summary>
    public IReadOnlyList<StaleVolume>? StaleVolumes { get; init; }
}
