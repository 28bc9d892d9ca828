using System.Net;
using System.Text.Json.Serialization;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.StateFiles;

/// <summary>Names and published ports as stored in the data folder.</summary>
internal sealed record StoredServiceDiscoveryState(
    IReadOnlyList<AssignedNetwork> Networks,
    IReadOnlyList<AssignedPortRoute> Routes,
    [property: JsonPropertyName("askers")] IReadOnlyList<StoredDnsClientContainer> Clients
)
{
    public AssignedMesh? Mesh { get; init; }

    public IReadOnlyList<DownPeerView>? DownPeers { get; init; }

    public static StoredServiceDiscoveryState From(ServiceDiscoveryState state) =>
        new(
            state.Networks,
            state.Routes,
            [
                .. state.Clients.Select(a => new StoredDnsClientContainer(
                    [.. a.Addresses.Select(address => $"{address}")],
                    a.Networks,
                    a.Servers.Count == 0 ? null : [.. a.Servers.Select(s => $"{s}")],
                    a.Stack,
                    a.Service
                )),
            ]
        )
        {
            Mesh = state.Mesh,
            DownPeers = state.DownPeers,
        };

    /// <exception cref="FormatException">
    /// An address or a range is invalid: the file was edited or is damaged.
    /// </exception>
    public ServiceDiscoveryState ToKnown()
    {
        foreach (var network in Networks)
        {
            if (
                new[] { network.Subnet, network.Ipv6Subnet }.FirstOrDefault(s =>
                    s is not null && !IPNetwork.TryParse(s, out _)
                ) is
                { } subnet
            )
                throw new FormatException($"'{subnet}' is not a valid subnet of network {network.Spec.Name}.");
            if (network.Gateway is { } gateway)
                ParseAddress(gateway);
            foreach (
                var replica in (network.Services ?? []).SelectMany(s =>
                    s.Replicas.Concat(s.Ipv6Replicas ?? []).Concat(s.Hostnames ?? []).Concat(s.Fallbacks ?? [])
                )
            )
                ParseAddress(replica.Address);
        }

        return new ServiceDiscoveryState(
            Networks,
            Routes,
            [
                .. Clients.Select(a => new DnsClientContainer([.. a.Addresses.Select(ParseAddress)], a.Networks)
                {
                    Stack = a.Stack,
                    Service = a.Service,
                    Servers = [.. (a.Servers ?? []).Select(ParseServer)],
                }),
            ]
        )
        {
            Mesh = Mesh,
            DownPeers = CheckDownPeers(),
        };
    }

    private IReadOnlyList<DownPeerView> CheckDownPeers()
    {
        foreach (var address in (DownPeers ?? []).SelectMany(view => view.Owners.Keys))
            ParseAddress(address);
        return DownPeers ?? [];
    }

    private static IPEndPoint ParseServer(string text) =>
        IPEndPoint.TryParse(text, out var server)
            ? server
            : throw new FormatException($"'{text}' is not a valid server address.");

    private static IPAddress ParseAddress(string text) =>
        IPAddress.TryParse(text, out var address)
            ? address
            : throw new FormatException($"'{text}' is not a valid IP address.");
}

/// <summary>A <see cref="DnsClientContainer"/> as stored in the data folder.</summary>
/// <param name="Servers">The container's own DNS servers, <c>address:port</c>; null if it has none.</param>
internal sealed record StoredDnsClientContainer(
    IReadOnlyList<string> Addresses,
    IReadOnlyList<string> Networks,
    IReadOnlyList<string>? Servers = null,
    string? Stack = null,
    string? Service = null
);
