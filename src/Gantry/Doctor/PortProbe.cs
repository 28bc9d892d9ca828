using System.Net;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;

namespace Gantry.Doctor;

/// <summary>Finds the processes that use the ports of a server or worker.</summary>
internal static class PortProbe
{
    // An address reserved for documentation: only a listener on all addresses conflicts with it.
    private static readonly IPAddress UnassignedAddress = IPAddress.Parse("192.0.2.53");

    public static async Task<IReadOnlyList<PortProbeResult>> ReadAsync(
        MachineProbeSettings target,
        DataFolderProbeResult folder,
        IReadOnlyList<IPAddress> gateways,
        CancellationToken ct
    )
    {
        var listening = await ListeningPorts.ReadAsync(ct);
        List<PortProbeResult> ports = [];
        var (api, telemetry) = (target.ApiListen, target.TelemetryListen);
        if (folder.HasServer || !folder.HasNode)
        {
            var need = folder.HasServer ? PortRequirementLevel.Now : PortRequirementLevel.AsServer;
            ports.Add(
                new(
                    $"{api.Port}",
                    "the control API and workers",
                    need,
                    FindTcpHolder(api),
                    "set another port with --api-listen ADDR:PORT"
                )
            );
            ports.Add(
                new(
                    $"{telemetry.Port}",
                    "health and metrics",
                    need,
                    FindTcpHolder(telemetry),
                    "set another port with --telemetry-listen ADDR:PORT"
                )
            );
        }

        ports.Add(
            new(
                $"{DnsSettings.StandardPort}",
                "DNS for containers, on the addresses of this machine in the container networks",
                PortRequirementLevel.Now,
                gateways
                    .Prepend(UnassignedAddress)
                    .Select(a =>
                        FindTcpHolder(new IPEndPoint(a, DnsSettings.StandardPort))
                        ?? FindUdpHolder(new IPEndPoint(a, DnsSettings.StandardPort))
                    )
                    .FirstOrDefault(h => h is not null),
                "configure it to listen only on its own addresses (dnsmasq: bind-dynamic and listen-address=127.0.0.1; BIND: listen-on)"
            )
        );
        if (target.DnsListen is { } names)
            ports.Add(
                new(
                    $"{names.Port}",
                    "DNS for processes on this machine",
                    PortRequirementLevel.Perhaps,
                    FindUdpHolder(names) ?? FindTcpHolder(names),
                    "set another port with --dns-listen ADDR:PORT, or turn it off with --dns-listen off"
                )
            );
        return ports;

        PortHolder? FindTcpHolder(IPEndPoint endpoint) =>
            ToHolder(listening.FindHolder(endpoint.Address, endpoint.Port, PortProtocol.Tcp, []));

        PortHolder? FindUdpHolder(IPEndPoint endpoint) =>
            ToHolder(listening.FindHolder(endpoint.Address, endpoint.Port, PortProtocol.Udp, []));
    }

    private static PortHolder? ToHolder(ListeningProcess? process) =>
        process is null ? null : new PortHolder(process.Name, process.Format());
}
