namespace Gantry.Backup.Archive;

/// <summary>The encrypted part of a cluster backup. It does not depend on the backend of the store.</summary>
/// <param name="KeyFiles">The files in the manager's key folder, by name.</param>
public sealed record BackupContent(
    IReadOnlyList<ArchivedObject> Objects,
    IReadOnlyList<ArchivedEvents> Events,
    IReadOnlyDictionary<string, byte[]> KeyFiles
)
{
    /// <summary>The blobs of project files, by digest; null in backups of earlier versions.</summary>
    public IReadOnlyDictionary<string, byte[]>? Blobs { get; init; }
}

/// <summary>One object of the store.</summary>
/// <param name="ModifiedAt">The revision that last changed it.</param>
/// <param name="Value">The object as JSON.</param>
public sealed record ArchivedObject(int Kind, long ModifiedAt, byte[] Value);

/// <summary>The events of one commit.</summary>
/// <param name="Value">Exactly the stored bytes, because the event seals cover these.</param>
public sealed record ArchivedEvents(long Revision, DateTimeOffset At, int Count, byte[] Value);
