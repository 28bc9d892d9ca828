using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>
/// A container's endpoint on a network: the requested settings at creation, the actual ones in inspect.
/// </summary>
internal sealed record EndpointSettings
{
    /// <summary>API 1.48: the key in <see cref="DriverOpts"/> that names the interface.</summary>
    public const string InterfaceNameOption = "com.docker.network.endpoint.ifname";

    [JsonPropertyName("IPAMConfig")]
    public EndpointAddresses? Addresses { get; init; }

    public IReadOnlyList<string>? Aliases { get; init; }

    public string? MacAddress { get; init; }

    public IReadOnlyDictionary<string, string>? DriverOpts { get; init; }

    /// <summary>API 1.48: the network with the highest priority provides the default route.</summary>
    public int? GwPriority { get; init; }

    [JsonPropertyName("NetworkID")]
    public string? NetworkId { get; init; }

    [JsonPropertyName("EndpointID")]
    public string? EndpointId { get; init; }

    public string? Gateway { get; init; }

    /// <summary>Empty while the container is not running.</summary>
    [JsonPropertyName("IPAddress")]
    public string? IpAddress { get; init; }

    [JsonPropertyName("IPPrefixLen")]
    public int? IpPrefixLength { get; init; }

    [JsonPropertyName("GlobalIPv6Address")]
    public string? Ipv6Address { get; init; }

    [JsonPropertyName("GlobalIPv6PrefixLen")]
    public int? Ipv6PrefixLength { get; init; }
}

/// <summary>Addresses requested for a container on a network.</summary>
internal sealed record EndpointAddresses
{
    [JsonPropertyName("IPv4Address")]
    public string? Ipv4Address { get; init; }

    [JsonPropertyName("IPv6Address")]
    public string? Ipv6Address { get; init; }

    [JsonPropertyName("LinkLocalIPs")]
    public IReadOnlyList<string>? LinkLocal { get; init; }
}

/// <summary>A request to connect a container to a network.</summary>
internal sealed record ConnectNetworkRequest(string Container, EndpointSettings EndpointConfig);

/// <summary>A request to disconnect a container from a network.</summary>
internal sealed record DisconnectNetworkRequest(string Container, bool Force);
