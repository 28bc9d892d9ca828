using Gantry.Model.NodeOperations;

namespace Gantry.Model.Api;

/// <summary>The scheduled backups of the cluster, or of the volumes of one service.</summary>
/// <param name="Name"><c>cluster</c>, or the full name of a service. With <c>:files</c>, what its own policy leaves to the default one.</param>
/// <param name="Schedule">A cron expression, or <c>off</c>.</param>
/// <param name="Keep">How many of the newest backups are kept.</param>
/// <param name="Locations">The files, URLs or IDs of the last good backup.</param>
public sealed record BackupItem(string Name, string Schedule, int Keep, IReadOnlyList<string> Locations)
{
    /// <summary>The stack of the service; null for the cluster.</summary>
    public string? Stack { get; init; }

    /// <summary>When the last good backup was made; null if there is none.</summary>
    public DateTimeOffset? LastSuccessAt { get; init; }

    /// <summary>When a user last downloaded a backup of the cluster.</summary>
    public DateTimeOffset? LastDownloadAt { get; init; }

    /// <summary>When the next backup is due; null if none is.</summary>
    public DateTimeOffset? NextAt { get; init; }

    /// <summary>Whether a backup is running, or has been requested.</summary>
    public bool IsInProgress { get; init; }

    /// <summary>Why the last attempt failed; null if it succeeded.</summary>
    public string? Problem { get; init; }

    /// <summary>What the last good backup lacks; null if it lacks nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>What else is kept, for example <c>7 daily, 4 weekly</c>; null if nothing is.</summary>
    public string? AlsoKeeps { get; init; }

    /// <summary>Null unless data is being uploaded.</summary>
    public TransferProgress? Progress { get; init; }

    /// <summary>Whether the last good backup is stored only on the machine that has the data.</summary>
    public bool IsOnSameMachine { get; init; }

    /// <summary>Only in the response to a request: the names of all backups that it has started, including this one.</summary>
    public IReadOnlyList<string>? Requested { get; init; }

    /// <summary>Its test restores; null if none is planned, and none was made.</summary>
    public DrillItem? Drill { get; init; }
}

/// <summary>The test restores of the backups of the cluster, or of one service.</summary>
/// <param name="LastSuccessAt">When the last one that passed began; null if none has.</param>
/// <param name="Duration">How long that one took.</param>
/// <param name="Problem">Why the last one failed; null if it passed.</param>
public sealed record DrillItem(bool IsInProgress, DateTimeOffset? LastSuccessAt, TimeSpan? Duration, string? Problem);
