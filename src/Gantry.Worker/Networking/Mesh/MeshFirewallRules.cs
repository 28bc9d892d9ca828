using System.Net;
using Gantry.Wire;
using Gantry.Worker.Dns;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// The firewall rules for connections between containers on this node and other nodes. Each node filters inbound
/// connections by source address: WireGuard accepts packets from a node only if they come from that node's range. Pure.
/// </summary>
/// <param name="Interface">Name of the mesh interface.</param>
/// <param name="Allowed">Subnets that may open connections to a subnet of this node: those of the same network.</param>
/// <param name="Sources">
/// A container on several networks sends everything to other nodes over its default one. It must use its address on the
/// destination network as the source, or it is treated as an outsider.
/// </param>
internal sealed record MeshFirewallRules(
    MeshConfig Plan,
    string Interface,
    IReadOnlyList<(IPNetwork From, IPNetwork To)> Allowed,
    IReadOnlyList<(IPAddress From, IPNetwork To, IPAddress As)> Sources
)
{
    /// <summary>New connections that are refused although they come from an allowed source. See <see cref="DownPeerView"/>.</summary>
    public IReadOnlyList<(IPNetwork From, IPNetwork To)> Refused { get; init; } = [];

    public static MeshFirewallRules Build(
        AppliedMeshConfig appliedMesh,
        IReadOnlyList<AssignedNetwork> networks,
        IReadOnlyList<DnsClientContainer> clients
    )
    {
        List<(IPNetwork Own, string Name, List<IPNetwork> Parts)> spanning =
        [
            .. from network in networks
            where network.Parts.Count > 0 && network.Subnet is not null
            select (
                IPNetwork.Parse(network.Subnet ?? ""),
                network.Spec.Name,
                network.Parts.Select(p => IPNetwork.Parse(p)).ToList()
            ),
        ];
        return new MeshFirewallRules(
            appliedMesh.Plan,
            appliedMesh.Interface,
            [.. spanning.SelectMany(n => n.Parts.Select(part => (part, n.Own)))],
            [
                .. from client in clients
                from network in spanning
                let own = client.Addresses.FirstOrDefault(network.Own.Contains)
                where own is not null
                from other in client.Addresses
                where !other.Equals(own) && appliedMesh.Plan.IsOwn(other)
                from part in network.Parts
                where !part.Equals(network.Own) || network.Parts.Count == 1
                select (other, part, own),
            ]
        );
    }

    /// <param name="mark">Sets the connection mark with which connections pass the engine's own rules.</param>
    public void AddTo(NftablesTable table, string mark)
    {
        List<IPNetwork> own = [Plan.Own, .. Plan.OwnBlocks.Select(IPNetwork.Parse)];
        var fromOwn = SubnetMatchBuilder.MatchAny("ip saddr", own).ToList();
        var toOwn = SubnetMatchBuilder.MatchAny("ip daddr", own).ToList();
        var nodes = Plan.Others.Select(node => $"{MeshConfig.GetAddress(node)}");
        table.AddSet("node_addresses", "ipv4_addr", nodes);
        IptablesForwardRules.AddMarkChains(table, toOwn);
        table.AddBaseChain(
            "spoof",
            "filter hook prerouting priority -150",
            FormatRules(fromOwn, "iifname @bridges ct direction original fib saddr . iif oif missing drop")
        );
        table.AddBaseChain(
            "forward",
            "filter hook forward priority -10",
            [
                $"oifname \"{Interface}\" tcp flags & (syn|rst) == syn tcp option maxseg size set rt mtu",
                "ct state related accept",
                "ct direction reply accept",
                "ct status dnat accept",
                .. FormatRules(toOwn, "goto inbound"),
                .. FormatRules(MatchOtherNodes(), "goto mesh_outbound"),
            ]
        );
        table.AddChain("mesh_outbound", [.. FormatRules(fromOwn, $"{mark} accept"), "drop"]);
        // A translation to the address that a connection has anyway makes the kernel skip Docker's masquerading. `accept` would not.
        table.AddChain("mesh_sources", [.. BuildSourceRules(), .. FormatRules(fromOwn, "snat to ip saddr")]);
        table.AddChain(
            "inbound",
            [
                .. FormatRules(SubnetMatchBuilder.MatchAnyPair(Refused), "ct state new reject"),
                .. FormatRules(SubnetMatchBuilder.MatchAnyPair(Allowed), $"{mark} accept"),
                $"ip saddr @node_addresses {mark} accept",
                "drop",
            ]
        );
    }

    /// <summary>
    /// Rules of the chain that runs before the engine masquerades: between nodes, containers keep their addresses.
    /// </summary>
    /// <param name="isPublished">Matches connections to published ports.</param>
    public IEnumerable<string> BuildSourceNatRules(string isPublished)
    {
        foreach (var match in MatchOtherNodes())
        {
            // The answer must come back here, where the connection was translated.
            yield return $"{isPublished} {match} snat to {Plan.Address}";
            yield return $"{match} jump mesh_sources";

            // Matches the node's own processes: any other traffic to other nodes was dropped earlier.
            yield return $"{match} snat to {Plan.Address}";
        }
    }

    private IEnumerable<string> MatchOtherNodes() =>
        SubnetMatchBuilder.MatchAny("ip daddr", Plan.Others.SelectMany(MeshConfig.GetRanges).Select(IPNetwork.Parse));

    private IEnumerable<string> BuildSourceRules() =>
        Sources
            .GroupBy(source => source.As, source => (new IPNetwork(source.From, 32), source.To))
            .SelectMany(SubnetMatchBuilder.MatchAnyPair, (pairs, match) => $"{match} snat to {pairs.Key}")
            .Order(StringComparer.Ordinal);

    private static IEnumerable<string> FormatRules(IEnumerable<string> matches, string action) =>
        matches.Select(match => $"{match} {action}");
}
