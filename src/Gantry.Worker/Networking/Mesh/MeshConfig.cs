using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>How this node takes part in the mesh. Pure.</summary>
/// <param name="Own">This node's part of the address pool.</param>
/// <param name="OwnBlocks">Further addresses of this node's containers, CIDR: <see cref="MeshNode.Blocks"/>.</param>
/// <param name="Others">The nodes that this node can reach.</param>
internal sealed partial record MeshConfig(
    IPNetwork Own,
    IReadOnlyList<string> OwnBlocks,
    bool IsEncrypted,
    IReadOnlyList<MeshNode> Others
)
{
    /// <summary>
    /// A node behind a router is reachable only as long as packets pass it; routers forget after 30 s or more.
    /// </summary>
    private const int KeepaliveSeconds = 25;

    /// <summary>The cluster's limit for packets inside the tunnel, in bytes.</summary>
    public int MaxMtu { get; init; } = MeshMtuLimits.Max;

    /// <summary>The names of the nodes that report that no packet of this one arrives.</summary>
    public IReadOnlyList<string> UnreachedPeers { get; init; } = [];

    /// <summary>The node's own address in the mesh.</summary>
    public IPAddress Address => NodeSubnetCalculator.GetNodeAddress(Own);

    /// <param name="foreign">
    /// Ranges of this machine that are not Gantry's: addresses in them are never routed to another node.
    /// </param>
    /// <returns>Null if there are no peers, or this node is not part of the mesh.</returns>
    public static MeshConfig? Create(AssignedMesh mesh, NodeId self, IReadOnlyList<string> foreign)
    {
        var others = mesh
            .Nodes.Where(n => n.Id != self && (!mesh.IsEncrypted || n.PublicKey is not null))
            .Select(n =>
                n.Blocks.Any(b => IsForeign(b)) ? n with { Blocks = [.. n.Blocks.Where(b => !IsForeign(b))] } : n
            )
            .ToList();
        return others.Count > 0 && mesh.Nodes.FirstOrDefault(n => n.Id == self) is { } own
            ? new MeshConfig(IPNetwork.Parse(own.Range), own.Blocks, mesh.IsEncrypted, others)
            {
                MaxMtu = mesh.MaxMtu > 0 ? mesh.MaxMtu : MeshMtuLimits.Max,
                UnreachedPeers = [.. others.Where(n => n.SilentPeers?.Contains(own.Name) is true).Select(n => n.Name)],
            }
            : null;

        bool IsForeign(string block) => foreign.Any(range => NetworkSubnetCalculator.Overlaps(range, block));
    }

    /// <summary>Returns a node's own address in the mesh.</summary>
    public static IPAddress GetAddress(MeshNode node) =>
        NodeSubnetCalculator.GetNodeAddress(IPNetwork.Parse(node.Range));

    /// <summary>All IPv4 addresses of a node's containers, CIDR.</summary>
    public static IEnumerable<string> GetRanges(MeshNode node) => node.Blocks.Prepend(node.Range);

    /// <summary>All IPv4 and IPv6 addresses of a node's containers, in CIDR notation.</summary>
    public static IEnumerable<string> GetAllRanges(MeshNode node) => GetRanges(node).Concat(node.Ipv6Blocks);

    /// <summary>Whether an address belongs to a container of this node that others may reach.</summary>
    public bool IsOwn(IPAddress address) =>
        Own.Contains(address) || OwnBlocks.Any(b => IPNetwork.Parse(b).Contains(address));

    /// <summary>Leaves out the peers whose key or port WireGuard would refuse, together with all others.</summary>
    public MeshConfig WithoutInvalidPeers() =>
        this with
        {
            Others =
            [
                .. Others
                    .Where(node =>
                        node.Port is > 0 and <= IPEndPoint.MaxPort && KeyRegex().IsMatch(node.PublicKey ?? "")
                    )
                    .DistinctBy(node => node.PublicKey),
            ],
        };

    /// <summary>The configuration for <c>wg syncconf</c>.</summary>
    /// <param name="found">
    /// The public keys of peers that keep their observed endpoint. Behind NAT, it differs from the endpoint that they
    /// advertise. A peer without an endpoint can still connect to this node.
    /// </param>
    public string FormatWireGuardConfig(WireGuardKey key, IReadOnlySet<string>? found = null)
    {
        var text = new StringBuilder($"[Interface]\nPrivateKey = {key.Private}\nListenPort = {key.Identity.Port}\n");
        foreach (var node in Others)
            text.Append(
                $"[Peer]\nPublicKey = {node.PublicKey}\nAllowedIPs = {string.Join(", ", GetAllRanges(node))}\n{(found?.Contains(node.PublicKey ?? "") == true ? "" : $"Endpoint = {FormatEndpoint(node)}\n")}PersistentKeepalive = {KeepaliveSeconds}\n"
            );
        return text.ToString();
    }

    private static string FormatEndpoint(MeshNode node) =>
        NetworkSubnetCalculator.JoinHostPort(node.Address, node.Port);

    /// <returns>The public keys of nodes that are in both plans and now advertise a different endpoint.</returns>
    public IReadOnlyList<string> FindMovedPeers(MeshConfig before) =>
        [
            .. from now in Others
            join then in before.Others on now.Id equals then.Id
            where FormatEndpoint(now) != FormatEndpoint(then)
            select now.PublicKey ?? "",
        ];

    /// <returns>Public keys of the peers with which there has been a handshake.</returns>
    /// <inheritdoc cref="IsIn" path="/param"/>
    public static IEnumerable<string> ParseConnectedPeers(string dump) =>
        dump.Split('\n')
            .Skip(1)
            .Select(line => line.Split('\t'))
            .Where(peer => peer is [_, _, _, _, not "0", ..])
            .Select(peer => peer[0]);

    // 32 bytes in Base64.
    [GeneratedRegex(@"\A[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=\z")]
    private static partial Regex KeyRegex();

    private static string JoinSorted(IEnumerable<string> ranges) =>
        string.Join(',', ranges.Order(StringComparer.Ordinal));

    /// <summary>
    /// Whether the kernel's peers are those of the plan. Their endpoints may differ: a node that moves is found by its
    /// packets.
    /// </summary>
    /// <param name="dump">
    /// As <c>wg show NAME dump</c> prints it: a line about the interface, then one for each peer, with tabs.
    /// </param>
    public bool IsIn(string dump, WireGuardKey key)
    {
        var lines = dump.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t')).ToList();
        return lines is [[_, var publicKey, var port, ..], ..]
            && publicKey == key.Identity.PublicKey
            && port == $"{key.Identity.Port}"
            && lines
                .Skip(1)
                .Select(peer => (peer[0], JoinSorted(peer[3].Split(','))))
                .ToHashSet()
                .SetEquals(Others.Select(n => (n.PublicKey ?? "", JoinSorted(GetAllRanges(n)))));
    }
}
