using System.Net;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// What a node knew of this node's addresses when it went down. It routes by that if it runs without a manager, although
/// the engine may have given an address to another service since. Pure.
/// </summary>
/// <param name="Range">The other node's <see cref="MeshNode.Range"/>.</param>
/// <param name="Owners">The full name of the service at each IPv4 address.</param>
internal sealed record DownPeerView(string Range, IReadOnlyDictionary<string, string> Owners)
{
    /// <summary>Returns a view for each node that is down in the new mesh.</summary>
    public static IReadOnlyList<DownPeerView> Update(
        IReadOnlyList<DownPeerView> views,
        IReadOnlyList<AssignedNetwork> networks,
        AssignedMesh mesh
    ) =>
        [
            .. from node in mesh.Nodes
            where node.IsDown
            select views.FirstOrDefault(view => view.Range == node.Range) ?? new(node.Range, GetOwners(networks)),
        ];

    /// <summary>Returns the connections that could reach another service than the one that they are meant for.</summary>
    public static IReadOnlyList<(IPNetwork From, IPNetwork To)> FindMisdirected(
        IReadOnlyList<DownPeerView> views,
        IReadOnlyList<AssignedNetwork> networks,
        MeshConfig mesh
    )
    {
        if (views.Count == 0)
            return [];
        var owners = GetOwners(networks);
        return
        [
            .. from view in views
            join node in mesh.Others on view.Range equals node.Range
            from known in view.Owners
            where owners.GetValueOrDefault(known.Key) != known.Value
            from range in MeshConfig.GetRanges(node)
            select (IPNetwork.Parse(range), new IPNetwork(IPAddress.Parse(known.Key), 32)),
        ];
    }

    private static Dictionary<string, string> GetOwners(IReadOnlyList<AssignedNetwork> networks) =>
        (
            from network in networks
            where network is { Spec.SpansNodes: true, Subnet: not null }
            let subnet = IPNetwork.Parse(network.Subnet!)
            from service in network.Services ?? []
            from replica in service.Fallbacks ?? service.Replicas
            where subnet.Contains(IPAddress.Parse(replica.Address))
            select (replica.Address, service.FullName)
        )
            .DistinctBy(owner => owner.Address)
            .ToDictionary();
}
