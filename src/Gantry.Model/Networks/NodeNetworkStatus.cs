namespace Gantry.Model.Networks;

/// <summary>The current network state of a node, which its worker reads from the kernel and the engine.</summary>
/// <param name="Peers">The other nodes of the mesh.</param>
/// <param name="Services">The services on the node's networks.</param>
/// <param name="Containers">The node's own running containers.</param>
public sealed record NodeNetworkStatus(
    IReadOnlyList<MeshPeer> Peers,
    IReadOnlyList<ServiceEndpointStatus> Services,
    IReadOnlyList<ContainerAddress> Containers
)
{
    public string Node
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>Why the node cannot reach others or publish ports, for display; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>The backends of the node's ingress; empty if the node runs no ingress.</summary>
    public IReadOnlyList<IngressBackendStatus> Ingress
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Why requests do not reach the ingress or are not routed as configured; null if there is no problem.
    /// </summary>
    public string? IngressProblem { get; init; }
}

/// <summary>The backends that an ingress uses for one service.</summary>
/// <param name="Service">Full name.</param>
/// <param name="Backends">One address for each task, without a port.</param>
public sealed record IngressBackendStatus(string Service, IReadOnlyList<string> Backends);

/// <summary>Another node, as reached through the mesh.</summary>
/// <param name="Endpoint">Address and UDP port to which packets are sent; null without encryption.</param>
/// <param name="LastHandshake">When both last agreed on keys. Null: never, or without encryption.</param>
/// <param name="RoundTripMilliseconds">Null: no answer.</param>
/// <param name="Mtu">The largest packet in bytes.</param>
public sealed record MeshPeer(
    string Node,
    string? Endpoint,
    DateTimeOffset? LastHandshake,
    long ReceivedBytes,
    long SentBytes,
    double? RoundTripMilliseconds,
    int Mtu
)
{
    /// <summary>The node answers small packets, but none of the size of the MTU.</summary>
    public bool DropsLargePackets { get; init; }
}

/// <summary>Where a node routes clients of a service on a network.</summary>
/// <param name="Service">Full name.</param>
/// <param name="Names">Addresses of replicas that DNS answers with.</param>
/// <param name="VirtualAddress">Null if the service has none there.</param>
/// <param name="Targets">Where the kernel routes connections to the virtual address.</param>
public sealed record ServiceEndpointStatus(
    string Network,
    string Service,
    IReadOnlyList<string> Names,
    string? VirtualAddress,
    IReadOnlyList<string> Targets
)
{
    /// <summary>The service's complete name in DNS, for example <c>web.shop.gantry.internal</c>.</summary>
    public string DnsName
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>The replicas by their own names, for example <c>1.web.shop.gantry.internal</c>.</summary>
    public IReadOnlyList<DnsAddressRecord> Replicas
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<ContainerPort> Ports
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>A DNS name and an address that it resolves to.</summary>
/// <param name="Name">Complete name in DNS.</param>
public sealed record DnsAddressRecord(string Name, string Address);

/// <summary>The address of a task's container on one network.</summary>
/// <param name="Task">For example <c>shop_web.1</c>.</param>
public sealed record ContainerAddress(string Task, string Network, string Address);
