using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>The replicas' addresses on a network, in one IP version, that this node can reach.</summary>
internal sealed record ReachableReplicaAddresses(
    IPNetwork Subnet,
    bool IsBridge,
    IReadOnlySet<IPAddress>? Local,
    AppliedMeshConfig? Mesh
)
{
    public static ReachableReplicaAddresses Create(
        AssignedNetwork network,
        IReadOnlyList<DnsClientContainer> clients,
        AppliedMeshConfig? mesh
    )
    {
        // A subnet that the file sets is shared by all nodes, so an address alone does not identify its node.
        var isBridge = network.Spec is { External: false, IsBridge: true };
        var local =
            isBridge && network.Spec.Subnet is not null ? clients.SelectMany(c => c.Addresses).ToHashSet() : null;
        return new ReachableReplicaAddresses(IPNetwork.Parse(network.Subnet ?? ""), isBridge, local, mesh);
    }

    /// <returns>Null if the network has no IPv6 subnet.</returns>
    public static ReachableReplicaAddresses? CreateForIpv6(
        AssignedNetwork network,
        IReadOnlyList<DnsClientContainer> clients,
        AppliedMeshConfig? mesh
    ) =>
        network.Ipv6Subnet is { } subnet
            ? new ReachableReplicaAddresses(
                IPNetwork.Parse(subnet),
                IsBridge: true,
                clients.SelectMany(c => c.Addresses).ToHashSet(),
                mesh
            )
            : null;

    public DnsServiceEntry ToDnsEntry(ServiceNetworkEndpoints service) =>
        new(service.Stack, service.Service, service.Aliases, [.. GetReplicas(service)])
        {
            VirtualAddress = GetVirtualAddress(service),
            Ports = service.Ports,
            IsForming = service.IsForming,
            Hostnames = [.. FilterReachable(Subnet.BaseAddress.IsIpv6() ? null : service.Hostnames)],
        };

    public IEnumerable<ServiceVirtualAddress> GetVirtualAddresses(AssignedNetwork network) =>
        from service in network.Services ?? []
        let address = GetVirtualAddress(service)
        where address is not null
        let backends = GetReplicas(service).Select(r => r.Address).ToList()
        select new ServiceVirtualAddress(address, Mesh?.PreferResponding(backends, backend => backend) ?? backends);

    private IPAddress? GetVirtualAddress(ServiceNetworkEndpoints service) =>
        !IPAddress.TryParse(service.VirtualAddress, out var ipv4) ? null
        : Subnet.BaseAddress.IsIpv6() ? NetworkSubnetCalculator.GetVirtualAddress(Subnet, ipv4)
        : ipv4;

    private IEnumerable<DnsReplicaAddress> GetReplicas(ServiceNetworkEndpoints service) =>
        FilterReachable(Subnet.BaseAddress.IsIpv6() ? service.Ipv6Replicas : service.Replicas);

    private IEnumerable<DnsReplicaAddress> FilterReachable(IReadOnlyList<ReplicaAddress>? replicas) =>
        (replicas ?? [])
            .Select(r => new DnsReplicaAddress(r.Slot, IPAddress.Parse(r.Address)))
            .Where(r => Contains(r.Address));

    private bool Contains(IPAddress address) =>
        !IsBridge || (Local?.Contains(address) ?? Subnet.Contains(address)) || Mesh?.CanReach(address) == true;
}
