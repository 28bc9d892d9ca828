using System.Text.Json.Serialization;

namespace Gantry.Model.ProjectFiles;

/// <summary>What a client has found at the source of a relative bind mount.</summary>
/// <param name="Path">Relative to the project folder, for example <c>./conf</c> or <c>../shared</c>.</param>
/// <param name="Tree">Null if the source does not exist, or has a problem.</param>
/// <param name="Problem">Why it cannot be sent. The deploy is refused only if it needs these files.</param>
public sealed record ProjectSource(string Path, ProjectTree? Tree = null, string? Problem = null)
{
    /// <summary>In place of <see cref="Tree"/>, for a large tree of which the stack has an earlier version.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TreePatch? Patch { get; init; }

    /// <summary>Null if the source is in no git checkout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GitIgnoreRules? Git { get; init; }

    /// <summary>With a problem: the part that can be sent, which may be enough for a volume that has files.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PartialProjectTree? Part { get; init; }

    /// <summary>The files come from a commit or from another system than Linux, so their owners mean nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasNoOwners { get; init; }

    /// <summary>It is a single file, with a SQLite database that keeps a write-ahead log.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasWriteAheadLog { get; init; }
}

/// <summary>A source without some of its entries.</summary>
/// <param name="Omitted">Their paths, relative to the source.</param>
public sealed record PartialProjectTree(ProjectTree Tree, IReadOnlyList<string> Omitted);
