using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>A request to create a network.</summary>
internal sealed record CreateNetworkRequest(string Name)
{
    // Engines before API 1.44 create a second network with the same name unless this is set; later ones ignore it.
    public bool CheckDuplicate { get; init; } = true;

    public string? Driver { get; init; }

    public bool? Internal { get; init; }

    public bool? Attachable { get; init; }

    [JsonPropertyName("EnableIPv6")]
    public bool? EnableIpv6 { get; init; }

    [JsonPropertyName("IPAM")]
    public NetworkIpamConfig? Addressing { get; init; }

    public IReadOnlyDictionary<string, string>? Options { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}
