using System.Text.Json.Serialization;

namespace Gantry.Host.Restic;

/// <summary>What restic prints with <c>--json</c>. Source: its manual, "Scripting".</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ResticMessage))]
[JsonSerializable(typeof(List<ResticSnapshot>))]
[JsonSerializable(typeof(ResticLock))]
public sealed partial class ResticJsonContext : JsonSerializerContext;

/// <summary>A line of progress, a change, a summary or an error.</summary>
public sealed record ResticMessage(
    string? Message,
    ResticError? Error,
    string? SnapshotId,
    long TotalBytes,
    long BytesDone,
    long BytesRestored,
    string? Path
);

public sealed record ResticError(string? Message);

/// <param name="Hostname">In Gantry's snapshots, the name of the volume.</param>
public sealed record ResticSnapshot(
    string Id,
    DateTimeOffset Time,
    string? Hostname,
    IReadOnlyList<string>? Tags,
    ResticSnapshotSummary? Summary
)
{
    /// <returns>The value of the tag <c>KEY=VALUE</c>; null if there is none.</returns>
    public string? FindTag(string key) =>
        Tags?.FirstOrDefault(tag => tag.StartsWith($"{key}=", StringComparison.Ordinal))?[(key.Length + 1)..];
}

public sealed record ResticSnapshotSummary(long TotalFilesProcessed, long TotalBytesProcessed, long DataAddedPacked);

/// <param name="Time">When it was last refreshed.</param>
public sealed record ResticLock(DateTimeOffset Time);
