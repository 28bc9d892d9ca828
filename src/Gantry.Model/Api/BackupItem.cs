namespace Gantry.Model.Api;

/// <summary>The scheduled backups of the cluster, or of the volumes of one service.</summary>
/// <param name="Name"><c>cluster</c>, or the full name of a service.</param>
/// <param name="Schedule">A cron expression, or <c>off</c>.</param>
/// <param name="Keep">How many backups are kept.</param>
/// <param name="Locations">The files and URLs of the last good backup.</param>
public sealed record BackupItem(string Name, string Schedule, int Keep, IReadOnlyList<string> Locations)
{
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
}
