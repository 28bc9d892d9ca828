using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>All DNS names and published ports that a node knows.</summary>
internal sealed record ServiceDiscoveryState(
    IReadOnlyList<AssignedNetwork> Networks,
    IReadOnlyList<AssignedPortRoute> Routes,
    IReadOnlyList<DnsClientContainer> Clients
)
{
    public static readonly ServiceDiscoveryState None = new([], [], []);

    /// <summary>Null until the manager sends the mesh configuration.</summary>
    public AssignedMesh? Mesh { get; init; }

    public IReadOnlyList<DownPeerView> DownPeers { get; init; } = [];

    public bool HasClients(IReadOnlyList<DnsClientContainer> clients) =>
        Clients.Count == clients.Count
        && Clients
            .Zip(clients)
            .All(p =>
                p.First.Addresses.SequenceEqual(p.Second.Addresses)
                && p.First.Stack == p.Second.Stack
                && p.First.Service == p.Second.Service
                && p.First.Networks.SequenceEqual(p.Second.Networks)
                && p.First.Servers.SequenceEqual(p.Second.Servers)
            );

    /// <summary>The DNS server addresses for containers: the node's own address on each network.</summary>
    public IReadOnlySet<IPEndPoint> Resolvers =>
        Ranged
            .Select(n => new IPEndPoint(
                NetworkSubnetCalculator.GetGateway(IPNetwork.Parse(n.Subnet ?? ""), n.Gateway),
                DnsSettings.StandardPort
            ))
            .ToHashSet();

    private IEnumerable<AssignedNetwork> Ranged => Networks.Where(n => n.Subnet is not null);

    /// <summary>Returns the state for a node that no manager can tell when a restarted container is ready.</summary>
    public ServiceDiscoveryState WithFallbacks() =>
        this with
        {
            Routes = [.. Routes.Select(route => route with { Backends = route.Fallbacks ?? route.Backends })],
            Networks =
            [
                .. Networks.Select(network =>
                    network with
                    {
                        Services = network
                            .Services?.Select(s => s with { Replicas = s.Fallbacks ?? s.Replicas })
                            .ToList(),
                    }
                ),
            ],
        };

    /// <summary>The names that resolve to containers here or on nodes that can be reached.</summary>
    public NameTable BuildNameTable(AppliedMeshConfig? mesh) =>
        new([.. Ranged.Select(n => ToDnsNetwork(n, Clients, mesh))], Clients);

    /// <summary>Returns the mesh that the previous worker has left in the kernel; null if there is none.</summary>
    /// <param name="node">The ID of this node.</param>
    public AppliedMeshConfig? AssumeMesh(string node) =>
        Mesh?.Nodes.FirstOrDefault(member => $"{member.Id}" == node) is { } self
        && MeshConfig.Create(Mesh, self.Id, foreign: []) is { } config
            ? new AppliedMeshConfig(config, Interface: "")
            : null;

    /// <summary>The published ports, without the containers on nodes that cannot be reached.</summary>
    public IReadOnlyList<AssignedPortRoute> GetReachableRoutes(AppliedMeshConfig? mesh) =>
        [
            .. Routes.Select(r =>
                r with
                {
                    Backends = mesh?.PreferResponding(
                        [.. r.Backends.Where(b => !b.IsRemote || mesh.CanReach(IPAddress.Parse(b.Address)))],
                        b => IPAddress.Parse(b.Address)
                    )
                        ?? [.. r.Backends.Where(b => !b.IsRemote)],
                }
            ),
        ];

    private static DnsNetwork ToDnsNetwork(
        AssignedNetwork network,
        IReadOnlyList<DnsClientContainer> clients,
        AppliedMeshConfig? mesh
    )
    {
        var reachable = ReachableReplicaAddresses.Create(network, clients, mesh);
        return new DnsNetwork(
            network.Spec.Name,
            reachable.Subnet,
            [.. (network.Services ?? []).Select(reachable.ToDnsEntry)]
        )
        {
            Stack = network.Spec.External ? null : network.Stack,
            IsInternal = network.Spec is { Internal: true, External: false },
            Ipv6 = ReachableReplicaAddresses.CreateForIpv6(network, clients, mesh) is { } ipv6
                ? new DnsNetwork(network.Spec.Name, ipv6.Subnet, [.. (network.Services ?? []).Select(ipv6.ToDnsEntry)])
                : null,
        };
    }
}
