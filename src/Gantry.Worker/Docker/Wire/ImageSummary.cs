using System.Diagnostics.CodeAnalysis;

namespace Gantry.Worker.Docker.Wire;

/// <summary>An entry in the engine's image list.</summary>
internal sealed record ImageSummary
{
    /// <summary><c>sha256:…</c>.</summary>
    public required string Id { get; init; }

    [AllowNull]
    public IReadOnlyList<string> RepoTags
    {
        get;
        init => field = value ?? [];
    } = [];

    [AllowNull]
    public IReadOnlyList<string> RepoDigests
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The creation time, in seconds since 1970.</summary>
    public long Created { get; init; }

    /// <summary>The size in bytes, including layers shared with other images.</summary>
    public long Size { get; init; }

    [AllowNull]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();
}
