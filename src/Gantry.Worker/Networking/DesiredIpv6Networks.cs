using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>
/// The desired kernel configuration for the IPv6 subnets of this node's networks. Each subnet is the same on all nodes
/// and contains its services' virtual addresses, so isolation needs only one rule: source and destination must be in
/// the same subnet. Pure.
/// </summary>
/// <param name="Mesh">Null when no other node can be reached.</param>
internal sealed record DesiredIpv6Networks(IReadOnlyList<Ipv6Network> All, AppliedMeshConfig? Mesh)
{
    /// <summary>The first 96 bits of <see cref="GetNextHop"/>.</summary>
    public static readonly IPNetwork NextHops = IPNetwork.Parse("fe80::6761:0:0/96");

    private const string NeighbourDiscovery = "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept";

    public static DesiredIpv6Networks Build(
        IReadOnlyList<AssignedNetwork> networks,
        IReadOnlyList<DnsClientContainer> clients,
        AppliedMeshConfig? mesh
    )
    {
        var open = networks
            .Where(n => n is { Ipv6Subnet: not null, Spec.Internal: false })
            .Select(n => n.Spec.Name)
            .ToList();
        List<Ipv6Network> all =
        [
            .. from network in networks
            let reachable = ReachableReplicaAddresses.CreateForIpv6(network, clients, mesh)
            where reachable is not null && network.Subnet is not null
            select new Ipv6Network(
                reachable.Subnet,
                IPNetwork.Parse(network.Subnet ?? ""),
                [.. reachable.GetVirtualAddresses(network)]
            )
            {
                Remote =
                [
                    .. from node in mesh?.Plan.Others ?? []
                    from block in node.Ipv6Blocks.Select(b => IPNetwork.Parse(b))
                    where reachable.Subnet.Contains(block.BaseAddress)
                    select (block, node),
                ],
                Exits = network.Spec.Internal
                    ?
                    [
                        .. clients
                            .Where(c => c.Networks.Any(open.Contains))
                            .SelectMany(c => c.Addresses)
                            .Where(reachable.Subnet.Contains),
                    ]
                    : null,
                IsRouted = BridgeSubnet.IsOpen(network.Spec, "ipv6"),
            },
        ];
        return new DesiredIpv6Networks(all, all.Count == 0 ? null : mesh);
    }

    /// <summary>
    /// Without WireGuard, an IPv6 route needs an IPv6 address of the other node, which its local network may not have.
    /// </summary>
    /// <param name="range">The node's part of the address pool.</param>
    /// <returns>A link-local address.</returns>
    public static IPAddress GetNextHop(IPNetwork range) =>
        new([.. NextHops.BaseAddress.GetAddressBytes()[..12], .. range.BaseAddress.GetAddressBytes()]);

    /// <summary>The routes to other nodes, as <c>ip route</c> prints and reads them.</summary>
    public IEnumerable<string> GetRoutes() =>
        from network in All
        from remote in network.Remote
        let via = Mesh is { Plan.IsEncrypted: false } ? $" via {GetNextHop(IPNetwork.Parse(remote.Node.Range))}" : ""
        select $"{(remote.Block.GetHostBits() == 0 ? $"{remote.Block.BaseAddress}" : $"{remote.Block}")}{via} dev {Mesh?.Interface}";

    /// <summary>
    /// Whether a flow to a virtual address goes to a container of these networks that a new flow would not go to.
    /// </summary>
    public bool IsStale(IPAddress destination, IPAddress answering) =>
        All.Any(n =>
            n.Subnet.Contains(destination)
            && !n.Virtual.Any(v => v.Address.Equals(destination) && v.Backends.Contains(answering))
        );

    /// <summary>
    /// The nftables script that replaces the table, in one transaction. The priorities are those of
    /// <see cref="NftablesScriptBuilder"/>.
    /// </summary>
    public string BuildScript(string name)
    {
        var table = new NftablesTable($"ip6 {name}");
        IptablesForwardRules.AddMarkChains(table, [.. All.Select(n => $"ip6 daddr {n.Subnet}")]);
        table.AddBaseChain(
            "spoof",
            "filter hook prerouting priority -150",
            All.Select(n => $"ip6 saddr {n.Subnet} ct direction original fib saddr . iif oif missing drop")
        );
        table.AddBaseChain(
            "prerouting",
            "nat hook prerouting priority -110",
            All.SelectMany(n => n.BuildTranslationRules())
        );
        table.AddChain("closed", All.SelectMany(n => n.BuildIsolationRules()));
        table.AddBaseChain("input", "filter hook input priority -15", NeighbourDiscovery, "jump closed");

        List<string> forward = [NeighbourDiscovery];
        if (Mesh is not null)
            forward.Add($"oifname \"{Mesh.Interface}\" tcp flags & (syn|rst) == syn tcp option maxseg size set rt mtu");
        forward.AddRange("ct state related accept", "ct direction reply accept", "jump closed");
        forward.AddRange(All.SelectMany(n => n.BuildAdmissionRules()));
        table.AddBaseChain("forward", "filter hook forward priority -10", forward);
        table.AddBaseChain(
            "postrouting",
            "nat hook postrouting priority 90",
            All.SelectMany(n => n.BuildSourceNatRules())
        );
        return table.FormatReplacement();
    }
}
