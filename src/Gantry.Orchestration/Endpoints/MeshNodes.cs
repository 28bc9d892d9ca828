using System.Collections.Immutable;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Endpoints;

/// <summary>
/// The nodes between which containers reach each other, and the parts that networks have on them. Pure.
/// </summary>
internal sealed class MeshNodes
{
    private static readonly IReadOnlyList<string> None = [];

    private readonly ImmutableDictionary<string, IReadOnlyList<string>> _subnets;
    private readonly SharedSubnetAddressMap _blocks;

    private MeshNodes(SnapshotChanges changes, MeshNodes? before)
    {
        _blocks = (before?._blocks ?? SharedSubnetAddressMap.None).Update(changes);
        _subnets = UpdateSubnets(changes, before?._subnets ?? []);
        var hasSameNodes = !changes.Includes(tables => tables.Nodes) && !changes.Includes(tables => tables.Settings);
        var isSame =
            before is not null && hasSameNodes && _blocks == before._blocks && !MayChangeStaleVolumes(changes, before);
        Mesh = isSame ? before!.Mesh : BuildMesh(changes.After, _blocks, before?.Mesh);
    }

    /// <summary>The mesh. It is the same object as before if unchanged.</summary>
    public AssignedMesh Mesh { get; }

    /// <param name="before">The result for an earlier snapshot: unchanged parts are reused.</param>
    public static MeshNodes Build(SnapshotChanges changes, MeshNodes? before) => new(changes, before);

    /// <summary>Subnets of a network, given by its full name, on all nodes; none if it does not span nodes.</summary>
    public IReadOnlyList<string> GetSubnets(string network) => _subnets.GetValueOrDefault(network, None);

    private static bool MayChangeStaleVolumes(SnapshotChanges changes, MeshNodes before) =>
        changes.Includes(tables => tables.Volumes) && before.Mesh.Nodes.Any(node => node.IsDown);

    private static IReadOnlyList<StaleVolume>? FindStaleVolumes(Snapshot state, Node node, AssignedMesh? before)
    {
        if (node.State != NodeState.Down)
            return null;

        var stale = state
            .Volumes.Where(volume => volume.StaleNodes.Contains(node.Id))
            .Select(volume => new StaleVolume(volume.Name, volume.Generation))
            .OrderBy(volume => volume.Name, StringComparer.Ordinal)
            .ToList();
        var earlier = before?.Nodes.FirstOrDefault(other => other.Id == node.Id)?.StaleVolumes;
        return stale.Count == 0 ? null : stale.ReuseIfEqual(earlier);
    }

    private static ImmutableDictionary<string, IReadOnlyList<string>> UpdateSubnets(
        SnapshotChanges changes,
        ImmutableDictionary<string, IReadOnlyList<string>> before
    )
    {
        var subnets = before.ToBuilder();
        foreach (var name in changes.Networks)
        {
            if (changes.After.FindNetwork(name) is not { Spec.SpansNodes: true } network)
            {
                subnets.Remove(name);
                continue;
            }

            var ranges = network
                .Subnets.OrderBy(subnet => subnet.Key)
                .Select(subnet => subnet.Value)
                .Distinct()
                .ToList();
            subnets[name] = ranges.ReuseIfEqual(before.GetValueOrDefault(name));
        }

        return subnets.ToImmutable();
    }

    private static AssignedMesh BuildMesh(Snapshot state, SharedSubnetAddressMap blocks, AssignedMesh? before)
    {
        var isEncrypted = state.Settings.Mesh != NodeTrafficEncryptionMode.Off;
        var nodes = state
            .Nodes.Where(node => isEncrypted ? node.Mesh is not null : node.State != NodeState.Unknown)
            .OrderBy(node => node.Index)
            .Select(node =>
                ToMeshNode(state, node, blocks) with
                {
                    StaleVolumes = FindStaleVolumes(state, node, before),
                }
            )
            .ToList();
        var mesh = new AssignedMesh(isEncrypted, nodes.ReuseIfEqual(before?.Nodes), state.Settings.MeshMtu);
        return mesh == before ? before : mesh;
    }

    private static MeshNode ToMeshNode(Snapshot state, Node node, SharedSubnetAddressMap blocks) =>
        new(
            node.Id,
            node.Name,
            node.Address,
            $"{NodeSubnetCalculator.GetNodeRange(state.Settings.AddressPool, node.Index)}"
        )
        {
            PublicKey = node.Mesh?.PublicKey,
            Port = node.Mesh?.Port ?? 0,
            IsUnreachable = node.FindProblem(NodeProblemType.MeshDown) is not null,
            SilentPeers = node.SilentPeers,
            IsDown = node.State == NodeState.Down,
            Blocks = blocks.GetRanges(node.Id),
            Ipv6Blocks = blocks.GetIpv6Ranges(node.Id),
        };
}
