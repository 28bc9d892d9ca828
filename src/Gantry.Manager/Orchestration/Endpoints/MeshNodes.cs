using Gantry.Manager.State;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Wire;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>
/// The nodes between which containers reach each other, and the parts that networks have on them. Pure.
/// </summary>
internal sealed class MeshNodes
{
    private static readonly IReadOnlyList<string> None = [];

    private readonly object _nodes;
    private readonly object _networks;
    private readonly ClusterSettings _settings;
    private readonly Dictionary<string, (Network Network, IReadOnlyList<string> Parts)> _parts;

    private readonly SharedSubnetAddressMap _blocks;

    private MeshNodes(Snapshot state, MeshNodes? before)
    {
        (_nodes, _networks, _settings) = (state.Tables.Nodes, state.Tables.Networks, state.Settings);
        _blocks = SharedSubnetAddressMap.Build(state, before?._blocks);
        var isSame =
            before is not null
            && ReferenceEquals(before._nodes, _nodes)
            && before._settings == _settings
            && _blocks.IsSameAs(before._blocks);
        Mesh = isSame ? before!.Mesh : BuildMesh(state, _blocks, before?.Mesh);
        _parts =
            before is not null && ReferenceEquals(before._networks, _networks)
                ? before._parts
                : state
                    .Networks.Where(n => n.Spec.SpansNodes)
                    .ToDictionary(n => n.Name, n => (n, GetSubnets(n, before)), StringComparer.Ordinal);
    }

    /// <summary>The mesh. It is the same object as before if unchanged.</summary>
    public AssignedMesh Mesh { get; }

    /// <param name="before">The result for an earlier snapshot: unchanged parts are reused.</param>
    public static MeshNodes Build(Snapshot state, MeshNodes? before = null) => new(state, before);

    /// <summary>Subnets of a network, given by its full name, on all nodes; none if it does not span nodes.</summary>
    public IReadOnlyList<string> GetSubnets(string network) => _parts.GetValueOrDefault(network).Parts ?? None;

    private static IReadOnlyList<string> GetSubnets(Network network, MeshNodes? before) =>
        before?._parts.GetValueOrDefault(network.Name) is { } known && ReferenceEquals(known.Network, network)
            ? known.Parts
            : [.. network.Subnets.OrderBy(s => s.Key).Select(s => s.Value).Distinct()];

    private static AssignedMesh BuildMesh(Snapshot state, SharedSubnetAddressMap blocks, AssignedMesh? before)
    {
        var isEncrypted = state.Settings.Mesh != NodeTrafficEncryptionMode.Off;
        List<MeshNode> nodes =
        [
            .. from node in state.Nodes
            where isEncrypted ? node.Mesh is not null : node.State != NodeState.Unknown
            orderby node.Index
            select new MeshNode(
                node.Id,
                node.Name,
                node.Address,
                $"{NodeSubnetCalculator.GetNodeRange(state.Settings.AddressPool, node.Index)}"
            )
            {
                PublicKey = node.Mesh?.PublicKey,
                Port = node.Mesh?.Port ?? 0,
                IsUnreachable = node.MeshProblem is not null,
                SilentPeers = node.SilentPeers,
                IsDown = node.State == NodeState.Down,
                Blocks = blocks.GetRanges(node.Id),
                Ipv6Blocks = blocks.GetIpv6Ranges(node.Id),
            },
        ];
        return
            before is not null
            && (before.IsEncrypted, before.MaxMtu) == (isEncrypted, state.Settings.MeshMtu)
            && before.Nodes.SequenceEqual(nodes)
            ? before
            : new AssignedMesh(isEncrypted, nodes, state.Settings.MeshMtu);
    }
}
