using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>An event of the engine about one of its objects.</summary>
internal sealed record EngineEvent
{
    /// <summary><c>container image network volume daemon …</c>.</summary>
    public required string Type { get; init; }

    /// <summary>The action, such as <c>start</c>, <c>die</c>, <c>oom</c>, <c>health_status: healthy</c>.</summary>
    public required string Action { get; init; }

    public required EventActor Actor { get; init; }

    [JsonPropertyName("timeNano")]
    public long TimeNano { get; init; }
}

/// <summary>The object that an event is about.</summary>
internal sealed record EventActor
{
    /// <summary>The id of a container or network; the name of an image or volume.</summary>
    [JsonPropertyName("ID")]
    public required string Id { get; init; }

    /// <summary>Includes the object's labels, <c>name</c> and <c>image</c>, and <c>exitCode</c> when it died.</summary>
    [AllowNull]
    public IReadOnlyDictionary<string, string> Attributes
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();
}
