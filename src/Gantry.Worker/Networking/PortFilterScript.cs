using System.Net;
using System.Net.Sockets;
using Gantry.Model.Ids;

namespace Gantry.Worker.Networking;

/// <summary>Writes the nftables table that limits who can connect to a TCP port of this machine. Pure.</summary>
internal static class PortFilterScript
{
    /// <inheritdoc cref="IHostNetwork.FilterPortAsync" path="/param"/>
    public static string Format(IPEndPoint listener, IReadOnlyCollection<IPAddress>? clients)
    {
        // Several nodes can share a machine. Declaring the table first lets the deletion succeed if there is none.
        var table = $"inet gantry-port-{listener.Port}-{StableHash.ComputeSha256Hex($"{listener.Address}")[..8]}";
        var removal = $"table {table}\ndelete table {table}\n";
        if (clients is null)
            return removal;

        var isEveryAddress = listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any);
        var destination = isEveryAddress ? "" : $"{GetProtocol(listener.Address)} daddr {Format(listener.Address)} ";
        var accepted = clients
            .GroupBy(GetProtocol, Format)
            .Select(family => $"{family.Key} saddr {{ {string.Join(", ", family.Distinct())} }} accept");

        // Only the first packet of a connection is judged, so established ones stay without connection tracking.
        return $$"""
            {{removal}}
            table {{table}} {
                chain clients {
                    iifname "lo" accept
                    {{string.Join('\n', accepted)}}
                    meta l4proto tcp reject with tcp reset
                }
                chain input {
                    type filter hook input priority -10; policy accept;
                    {{destination}}tcp dport {{listener.Port}} tcp flags & (syn | ack) == syn jump clients
                }
            }

            """;
    }

    private static string GetProtocol(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork ? "ip" : "ip6";

    // nftables does not accept the zone of a link-local address.
    private static string Format(IPAddress address) => $"{new IPAddress(address.GetAddressBytes())}";
}
