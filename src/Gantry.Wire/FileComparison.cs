using System.Text.Json.Serialization;

namespace Gantry.Wire;

/// <summary>What a delivery would do in a volume. Paths are relative to its root.</summary>
/// <param name="Changed">The entries that would be written or removed.</param>
/// <param name="Replaced">Those of them that change only because the delivery names them.</param>
public sealed record FileComparison(
    IReadOnlyList<string> Changed,
    IReadOnlyList<string> Replaced,
    IReadOnlyList<MergeConflict> Conflicts
);

public sealed record MergeConflict(string Path, MergeConflictKind Kind);

[JsonConverter(typeof(JsonStringEnumConverter<MergeConflictKind>))]
public enum MergeConflictKind
{
    /// <summary>The project and a container have changed a file that follows the project.</summary>
    BothChanged,

    /// <summary>The project has changed a database file that has a journal beside it in the volume.</summary>
    HasJournal,

    /// <summary>The project has added or changed a file that may be data.</summary>
    Untracked,
}
