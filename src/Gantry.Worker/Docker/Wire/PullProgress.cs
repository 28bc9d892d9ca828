using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>One progress line of a pull or import, for a layer or for the whole image.</summary>
internal sealed record PullProgress
{
    /// <summary>The layer's id; null for messages about the whole image.</summary>
    [JsonPropertyName("id")]
    public string? Layer { get; init; }

    /// <summary>The status, such as <c>Downloading</c>.</summary>
    [JsonPropertyName("status")]
    public string? Status { get; init; }

    /// <summary>A line of text, from a load.</summary>
    [JsonPropertyName("stream")]
    public string? Text { get; init; }

    [JsonPropertyName("progressDetail")]
    public ProgressBytes? Bytes { get; init; }

    /// <summary>Deprecated since API 1.48, in favor of <see cref="ErrorDetail"/>.</summary>
    [JsonPropertyName("error")]
    public string? Error { get; init; }

    [JsonPropertyName("errorDetail")]
    public EngineError? ErrorDetail { get; init; }
}

/// <summary>The byte counts in a progress message from the engine.</summary>
/// <param name="Total">Null when the registry did not send it.</param>
internal sealed record ProgressBytes(
    [property: JsonPropertyName("current")] long? Current,
    [property: JsonPropertyName("total")] long? Total
);
