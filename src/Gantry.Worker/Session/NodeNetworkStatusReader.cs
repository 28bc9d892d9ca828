using System.Net;
using Gantry.Model.Networks;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session;

/// <summary>Reads the actual state of this node's DNS names, virtual addresses, ingress and mesh connections.</summary>
internal sealed class NodeNetworkStatusReader(
    ServiceDiscoveryReconciler discovery,
    IPortRules ports,
    MeshReconciler mesh,
    DnsServer dns,
    IngressProcessSupervisor ingress,
    NodeTaskReconciler tasks
)
{
    public async Task<NodeNetworkStatus> ReadAsync(CancellationToken ct)
    {
        var targets = await ports.ReadVirtualTargetsAsync(ct);
        var routed = await ingress.ReadAsync(ct);
        return new NodeNetworkStatus(
            await mesh.ReadPeersAsync(ct),
            [
                .. from network in discovery.Networks
                where network.Subnet is not null
                let view = dns.Names.FindView(
                    NetworkSubnetCalculator.GetGateway(IPNetwork.Parse(network.Subnet ?? ""), network.Gateway)
                )
                from service in network.Services ?? []
                let replicas = view?.Find($"tasks.{service.FullName}") ?? []
                select new ServiceEndpointStatus(
                    network.Spec.Name,
                    service.FullName,
                    [.. replicas.Select(t => $"{t.Address}").Order(StringComparer.Ordinal)],
                    service.VirtualAddress,
                    service.VirtualAddress is { } address ? targets.GetValueOrDefault(address) ?? [] : []
                )
                {
                    DnsName = $"{service.Service}.{service.Stack}.{NetworkNameIndex.Domain}",
                    Ports = service.Ports,
                    Replicas = [.. replicas.Select(t => new DnsAddressRecord(t.HostName, $"{t.Address}"))],
                },
            ],
            [
                .. from runner in tasks.Current
                let desired = runner.Wanted
                from address in runner.Container is { Phase: ContainerPhase.Running } container
                    ? container.Addresses
                    : []
                select new ContainerAddress(
                    desired.Slot > 0
                        ? $"{desired.Stack}_{desired.Service}.{desired.Slot}"
                        : $"{desired.Stack}_{desired.Service}",
                    address.Network,
                    address.Address
                ),
            ]
        )
        {
            Problem = mesh.Problem ?? discovery.Problem,
            Ingress = [.. routed.Services.Select(s => new IngressBackendStatus(s.FullName, s.Backends))],
            IngressProblem = routed.Problem,
        };
    }
}
