using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Model.Networks;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session;

/// <summary>Reads the actual state of this node's DNS names, virtual addresses, ingress and mesh connections.</summary>
internal sealed partial class NodeNetworkStatusReader(
    ServiceDiscoveryReconciler discovery,
    PortRouteReconciler ports,
    MeshReconciler mesh,
    DnsServer dns,
    IngressProcessSupervisor ingress,
    NodeTaskReconciler tasks
)
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(2);

    public async Task<NodeNetworkStatus> ReadAsync(CancellationToken ct)
    {
        var targets = ParseTargets(await ports.ListAsync(ct));
        var routed = await ingress.ReadAsync(ct);
        return new NodeNetworkStatus(
            await ReadPeersAsync(ct),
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

    /// <summary>The addresses to which the kernel's table translates each virtual address. Pure.</summary>
    /// <param name="listing">As printed by <c>nft -j</c>; null if there is no table.</param>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>> ParseTargets(string? listing)
    {
        var targets = new Dictionary<string, IReadOnlyList<string>>();
        if (listing is null)
            return targets;
        using var document = JsonDocument.Parse(listing);
        foreach (var item in document.RootElement.GetProperty("nftables").EnumerateArray())
        {
            // Releases of nft nest the map differently; the addresses in the rule are all that it has.
            if (
                item.TryGetProperty("rule", out var rule)
                && ServiceVirtualAddresses.ParseChainAddress(rule.GetProperty("chain").GetString() ?? "") is { } address
            )
                targets[address] =
                [
                    .. AddressRegex()
                        .Matches(rule.GetProperty("expr").GetRawText())
                        .Select(m => m.Value)
                        .Order(StringComparer.Ordinal),
                ];
        }

        return targets;
    }

    private async Task<IReadOnlyList<MeshPeer>> ReadPeersAsync(CancellationToken ct)
    {
        if (mesh.Link is not { } appliedMesh)
            return [];
        var dump = appliedMesh.Plan.IsEncrypted
            ? await SystemCommandResult.TryRunAsync(
                WireGuardKey.Executable,
                ["show", appliedMesh.Interface, "dump"],
                "",
                ct
            )
            : null;
        var known = (dump?.Output ?? "")
            .Split('\n')
            .Select(line => line.Split('\t'))
            .Where(fields => fields.Length > 6)
            .ToDictionary(fields => fields[0]);
        var mtu = await MeshInterface.ReadMtuAsync(appliedMesh.Interface, ct);
        return await Task.WhenAll(
            appliedMesh.Plan.Others.Select(async node =>
            {
                var roundTrip = await MeasureRoundTripAsync(
                    NodeSubnetCalculator.GetNodeAddress(IPNetwork.Parse(node.Range)),
                    ct
                );
                return
                    known.GetValueOrDefault(node.PublicKey ?? "")
                        is [_, _, var endpoint, _, var handshake, var received, var sent, ..]
                    ? new MeshPeer(
                        node.Name,
                        endpoint,
                        ParseTime(handshake),
                        ParseNumber(received),
                        ParseNumber(sent),
                        roundTrip,
                        mtu
                    )
                    : new MeshPeer(node.Name, null, null, 0, 0, roundTrip, mtu);
            })
        );
    }

    private static async Task<double?> MeasureRoundTripAsync(IPAddress address, CancellationToken ct)
    {
        try
        {
            using var ping = new Ping();
            var clock = System.Diagnostics.Stopwatch.StartNew();
            var reply = await ping.SendPingAsync(address, PingTimeout, cancellationToken: ct);
            return reply.Status == IPStatus.Success ? clock.Elapsed.TotalMilliseconds : null;
        }
        catch (PingException)
        {
            return null;
        }
    }

    private static DateTimeOffset? ParseTime(string seconds) =>
        ParseNumber(seconds) is > 0 and var at ? DateTimeOffset.FromUnixTimeSeconds(at) : null;

    private static long ParseNumber(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\b\d{1,3}(\.\d{1,3}){3}\b")]
    private static partial Regex AddressRegex();
}
