using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The result of inspecting a network.</summary>
internal sealed record NetworkDetails
{
    public required string Id { get; init; }

    public required string Name { get; init; }

    public DateTimeOffset Created { get; init; }

    public string? Scope { get; init; }

    public string? Driver { get; init; }

    public bool Internal { get; init; }

    public bool Attachable { get; init; }

    [JsonPropertyName("EnableIPv6")]
    public bool EnableIpv6 { get; init; }

    [JsonPropertyName("IPAM")]
    public NetworkIpamConfig? Addressing { get; init; }

    /// <summary>Running containers by id. Filled only by inspect.</summary>
    [AllowNull]
    public IReadOnlyDictionary<string, NetworkContainer> Containers
    {
        get;
        init => field = value ?? new Dictionary<string, NetworkContainer>();
    } = new Dictionary<string, NetworkContainer>();

    [AllowNull]
    public IReadOnlyDictionary<string, string> Options
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();

    [AllowNull]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();
}

/// <summary>Address configuration of a network (the engine's IPAM).</summary>
internal sealed record NetworkIpamConfig
{
    public string? Driver { get; init; }

    public IReadOnlyList<IpamAddressPool>? Config { get; init; }

    public IReadOnlyDictionary<string, string>? Options { get; init; }
}

/// <summary>One address pool of a network.</summary>
/// <param name="Subnet">The subnet, such as <c>10.128.0.0/25</c>.</param>
/// <param name="IpRange">The part of the subnet from which the engine may assign addresses by itself.</param>
internal sealed record IpamAddressPool(
    string? Subnet,
    string? Gateway = null,
    [property: JsonPropertyName("IPRange")] string? IpRange = null,
    IReadOnlyDictionary<string, string>? AuxiliaryAddresses = null
);

/// <summary>A container on a network. Addresses include their prefix length.</summary>
internal sealed record NetworkContainer
{
    public string? Name { get; init; }

    public string? MacAddress { get; init; }

    [JsonPropertyName("IPv4Address")]
    public string? Ipv4Address { get; init; }

    [JsonPropertyName("IPv6Address")]
    public string? Ipv6Address { get; init; }
}
