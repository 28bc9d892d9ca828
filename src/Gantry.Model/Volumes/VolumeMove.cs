using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>The move of a volume to another node, under way or ended.</summary>
/// <param name="Id">Volumes that one task mounts move together, and have equal records.</param>
public sealed record VolumeMove(string Id, NodeId From, NodeId To, VolumeMovePhase Phase, DateTimeOffset StartedAt)
{
    /// <summary>The ID of the operation that carries it out.</summary>
    public int Operation { get; init; }

    /// <summary>Disk space that the volumes took when the move began; 0 until they are measured.</summary>
    public long TotalBytes { get; init; }

    /// <summary>Bytes sent so far. Blocks that change during the move count each time.</summary>
    public long CopiedBytes { get; init; }

    /// <summary>Null while it is under way.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>How it ended, and which node has the data, for display. Null while it is under way.</summary>
    [Masked(MaskRule.Message, QuotesContainer = true)]
    public string? Message { get; init; }

    public bool IsActive => EndedAt is null;

    /// <summary>No task may use the copy on <see cref="From"/>.</summary>
    public bool StopsTasks => Phase is VolumeMovePhase.Stopping or VolumeMovePhase.Finishing;
}
