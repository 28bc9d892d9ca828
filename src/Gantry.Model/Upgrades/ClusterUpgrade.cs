using Gantry.Model.Ids;

namespace Gantry.Model.Upgrades;

/// <summary>The stored progress of the running upgrade, or the result of the last one.</summary>
/// <param name="Checksum">SHA-256 of the new binary, hexadecimal. Two builds can have the same version.</param>
/// <param name="NodeTimeout">How long a node may take to become healthy with the new binary.</param>
public sealed record ClusterUpgrade(string Version, string Checksum, TimeSpan NodeTimeout)
{
    public const string Name = "upgrade";

    /// <summary>Where the backup was saved. Null until it is made.</summary>
    public string? Backup { get; init; }

    /// <summary>The nodes that are not upgraded yet, including <see cref="Current"/>.</summary>
    public IReadOnlyList<NodeId> Pending
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The one node that may restart now.</summary>
    public NodeId? Current { get; init; }

    /// <summary>The ID of the operation that upgrades <see cref="Current"/>. Null until it is queued.</summary>
    public int? Operation { get; init; }

    /// <summary>The operations of this upgrade have this ID or a higher one.</summary>
    public int? FirstOperation { get; init; }

    /// <summary>The names of the upgraded nodes, in order.</summary>
    public IReadOnlyList<string> Upgraded
    {
        get;
        init => field = value ?? [];
    } = [];

    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>Why it stopped before the last node.</summary>
    public string? Problem { get; init; }
}
