using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>A container as returned by a list call.</summary>
internal sealed record ContainerSummary
{
    public required string Id { get; init; }

    /// <summary>The container's names. Each starts with a slash.</summary>
    [AllowNull]
    public IReadOnlyList<string> Names
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The container's first name, as users write it.</summary>
    [JsonIgnore]
    public string Name => Names.Count > 0 ? Names[0].TrimStart('/') : Id;

    public string? Image { get; init; }

    [JsonPropertyName("ImageID")]
    public string? ImageId { get; init; }

    /// <summary>The creation time, in seconds since 1970.</summary>
    public long Created { get; init; }

    /// <summary><c>created running paused restarting removing exited dead</c>.</summary>
    public required string State { get; init; }

    /// <summary>The status for display, such as <c>Up 2 minutes (healthy)</c>.</summary>
    public string? Status { get; init; }

    [AllowNull]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();

    [AllowNull]
    public IReadOnlyList<MountPoint> Mounts
    {
        get;
        init => field = value ?? [];
    } = [];

    public NetworkSettings? NetworkSettings { get; init; }
}
