using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>The complete set of routes for the kernel.</summary>
/// <param name="ContainerSubnets">Subnets of this node's container bridges. Clients from these are masqueraded, because
/// replies would otherwise take a shorter way back; all other clients keep their address.</param>
internal sealed record DesiredNftablesRuleset(
    IReadOnlyList<PortRoute> Routes,
    IReadOnlyList<IPNetwork> ContainerSubnets
)
{
    public ServiceVirtualAddresses Virtual { get; init; } = new([], []);

    /// <summary>Networks whose containers reach nothing but each other.</summary>
    public IReadOnlyList<InternalNetworkSubnets> Closed { get; init; } = [];

    /// <summary>Null when there are no other nodes, or none can be reached.</summary>
    public MeshFirewallRules? Mesh { get; init; }

    public IReadOnlyList<BridgeSubnet> Bridges { get; init; } = [];

    public DesiredIpv6Networks Ipv6 { get; init; } = new([], null);

    public bool IsEmpty => Routes.Count == 0 && ContainerSubnets.Count == 0;

    /// <summary>All containers to which new connections may be routed.</summary>
    public IEnumerable<IPAddress> Backends =>
        Routes.SelectMany(r => r.Backends).Select(b => b.Address).Concat(Virtual.All.SelectMany(v => v.Backends));
}

/// <summary>
/// The subnet of a bridge that Gantry has created on this node, with what its <c>driver_opts</c> ask of the engine.
/// </summary>
internal sealed record BridgeSubnet(IPNetwork Subnet, bool IsIsolated, bool IsMasqueraded)
{
    private const string Option = "com.docker.network.bridge.";

    public static IReadOnlyList<BridgeSubnet> FromNetworks(IReadOnlyList<AssignedNetwork> networks) =>
        [
            .. from network in networks
            where network is { Spec.SpansNodes: true, Subnet: not null }
            let isOff = network.Spec.Options.GetValueOrDefault($"{Option}enable_ip_masquerade")?.ToUpperInvariant()
                is "FALSE"
                    or "F"
                    or "0"
            select new BridgeSubnet(
                IPNetwork.Parse(network.Subnet ?? ""),
                IsIsolated: !IsOpen(network.Spec, "ipv4"),
                IsMasqueraded: GetGatewayMode(network.Spec, "ipv4") != "routed" && !isOff
            ),
        ];

    /// <summary>Whether the file asks the engine to let others call the containers by their addresses.</summary>
    /// <param name="family"><c>ipv4</c> or <c>ipv6</c>.</param>
    public static bool IsOpen(NetworkSpec network, string family) =>
        GetGatewayMode(network, family) is "routed" or "nat-unprotected";

    private static string? GetGatewayMode(NetworkSpec network, string family) =>
        network.Options.GetValueOrDefault($"{Option}gateway_mode_{family}");
}

/// <summary>A published port of this node and its backends.</summary>
/// <param name="HostIp">The only host address that accepts connections, or null for all.</param>
/// <param name="Backends">
/// Replicas in service that this node can reach. If empty, connections are refused at once.
/// </param>
internal sealed record PortRoute(IPAddress? HostIp, int Port, PortProtocol Protocol, IReadOnlyList<IPEndPoint> Backends)
{
    public PublishedPortKey Key => new(HostIp, Port, Protocol);
}
