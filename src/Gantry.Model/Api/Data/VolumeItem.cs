using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A volume as returned by the API.</summary>
/// <param name="Nodes">Names of the nodes that hold its current data.</param>
/// <param name="UsedBy">Full names of the services that mount it.</param>
public sealed record VolumeItem(
    string Name,
    string? Stack,
    string Driver,
    bool External,
    IReadOnlyList<string> Nodes,
    IReadOnlyList<string> UsedBy
)
{
    /// <summary>The problem code with which <c>DELETE /v1/volumes/{volume}</c> refuses a shared volume.</summary>
    public const string SharedProblemCode = "volume_is_shared";

    /// <summary>
    /// How the existing volume differs from what the file asks for, by node name: <c>options: ~device</c>. Empty when
    /// it does not.
    /// </summary>
    public IReadOnlyDictionary<string, string> Drift { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// The volume no longer belongs to a stack: its data stays on its nodes, for the next stack that names it, until a
    /// user removes it there.
    /// </summary>
    public bool Kept { get; init; }

    /// <summary>
    /// Size of its files on all nodes; only in the output of <c>gantry volume ls --size</c>, which measures them.
    /// </summary>
    public long? Bytes { get; init; }

    /// <summary>Names of the nodes that have an outdated copy, which no task uses.</summary>
    public IReadOnlyList<string> StaleNodes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Its stale, kept and standby copies.</summary>
    public IReadOnlyList<VolumeCopyItem> Copies
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Why tasks cannot use it, and what to do; null if they can.</summary>
    public string? Problem { get; init; }

    /// <summary>The move that is under way, or the last one. Null: it was never moved.</summary>
    public VolumeMoveItem? Move { get; init; }

    /// <summary>When the newest backup of its files began; null if there is none.</summary>
    public DateTimeOffset? BackedUpAt { get; init; }

    /// <summary>When the newest dump of a service that writes to it began; null if there is none. It may lack this data.</summary>
    public DateTimeOffset? DumpedAt { get; init; }

    /// <summary>Whether a service keeps files in it that no backup has.</summary>
    public bool LacksBackup { get; init; }

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>It was created with <c>gantry volume create</c>.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>The node that exports it, if it is a shared volume.</summary>
    public string? SharedOn { get; init; }

    /// <summary>What is wrong with it; empty if nothing is.</summary>
    public IReadOnlyList<Condition> Conditions
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>A <see cref="Volumes.VolumeMove"/>, with the names of its nodes.</summary>
/// <param name="Volumes">All volumes that move together.</param>
public sealed record VolumeMoveItem(
    string Id,
    string From,
    string To,
    Volumes.VolumeMovePhase Phase,
    IReadOnlyList<string> Volumes,
    long CopiedBytes,
    long TotalBytes,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string? Message
)
{
    /// <summary>The ID of the operation that carries it out.</summary>
    public int Operation { get; init; }

    /// <summary>Why its tasks cannot be stopped yet; null if they can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WaitReason { get; init; }
}

/// <summary>The result of resolving a tag at its registry.</summary>
/// <param name="Digest"><c>sha256:…</c>; null if it is unknown.</param>
/// <param name="Problem">Why it is unknown, for display.</param>
public sealed record ImageTagResolution(string? Digest, string? Problem);
