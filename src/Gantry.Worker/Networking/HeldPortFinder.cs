using System.Net;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Worker.Networking;

/// <summary>Finds the programs of this machine that listen on the ports of a deploy.</summary>
internal static class HeldPortFinder
{
    public static async Task<IReadOnlyList<HeldPort>> FindAsync(
        IHostNetwork host,
        IReadOnlyList<PublishedPort> ports,
        CancellationToken ct
    )
    {
        var listening = await host.ReadListeningPortsAsync(ct);
        List<HeldPort> held = [];
        foreach (var port in ports.Where(port => port.Protocol is "tcp" or "udp"))
        {
            var address =
                IPAddress.TryParse(port.HostIp, out var parsed) && !PublishedPort.IsEveryAddress(port.HostIp)
                    ? parsed
                    : null;
            var protocol = port.Protocol == "udp" ? PortProtocol.Udp : PortProtocol.Tcp;
            if (listening.FindHolder(address, port.Published, protocol, except: []) is { } holder && !Yields(holder))
                held.Add(new HeldPort(port, holder.Format()));
        }

        return held;
    }

    // The ingress gives way to a published port, and a container of Compose is stopped for its successor. The name of Gantry's
    // executable has a suffix during an upgrade.
    private static bool Yields(ListeningProcess holder) =>
        holder.Name is "docker-proxy" or "dockerd"
        || holder.Name?.StartsWith("gantry", StringComparison.Ordinal) is true;
}
