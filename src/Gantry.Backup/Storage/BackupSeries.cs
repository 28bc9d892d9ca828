using System.Globalization;
using Gantry.Model.Settings;

namespace Gantry.Backup.Storage;

/// <summary>The scheduled backups of one thing. They share a folder, and are named after their time in UTC.</summary>
/// <param name="extension">Includes the dot.</param>
public sealed class BackupSeries(IBackupStorage storage, string folder, string extension)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>
    /// The cluster's last restore. It may have brought back a shorter retention, and cannot know why the backups of
    /// the time that it undid were kept. So these are neither counted nor deleted.
    /// </summary>
    public ClusterRestore? LastRestore { get; init; }

    /// <returns>When the backup was made; null if the file is not of any series.</returns>
    public static DateTimeOffset? ParseTime(string path) =>
        DateTimeOffset.TryParseExact(
            Path.GetFileNameWithoutExtension(path),
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    /// <summary>Adds a backup, and only then deletes the oldest ones. Other files in the folder are left alone.</summary>
    /// <param name="since">When the first attempt began. If an earlier attempt has written a backup, none is added.</param>
    /// <param name="now">Names the backup.</param>
    /// <param name="keep">How many backups remain, including the new one.</param>
    /// <returns>The location of the new backup.</returns>
    /// <exception cref="BackupException">The storage has failed.</exception>
    public async Task<string> AddAsync(
        DateTimeOffset since,
        DateTimeOffset now,
        int keep,
        Func<Stream, Task> write,
        CancellationToken ct
    )
    {
        var written = (await ListAsync(ct))
            .Select(ParseTime)
            .FirstOrDefault(time => time > since.AddSeconds(-1) && time <= now);
        var added = GetPath(written ?? now);
        if (written is null)
            await storage.WriteAsync(added, write, ct);

        // The new backup does not have the latest name if the clock was set back.
        foreach (
            var path in (await ListAsync(ct)).Where(path => path != added && !IsFromUndoneTime(path)).Skip(keep - 1)
        )
            await storage.DeleteAsync(path, ct);
        return storage.GetLocation(added);
    }

    /// <summary>Finds the backups that somebody else has added after the last known one, and after the last restore.</summary>
    /// <param name="paths">The backups that may be another's.</param>
    /// <param name="after">When the last known one began.</param>
    /// <param name="since">As for <see cref="AddAsync"/>.</param>
    /// <returns>Their locations.</returns>
    public IEnumerable<string> FindForeign(IEnumerable<string> paths, DateTimeOffset after, DateTimeOffset since) =>
        paths
            .Where(path =>
                ParseTime(path) is { } time
                && time > after
                && time <= since.AddSeconds(-1)
                && !(time <= LastRestore?.ConfirmedAt)
            )
            .Select(storage.GetLocation);

    /// <summary>Returns the paths of the backups, newest first.</summary>
    public async Task<IEnumerable<string>> ListAsync(CancellationToken ct) =>
        (await storage.ListAsync(folder, ct))
            .Select(backup => backup.Path)
            .Where(path => ParseTime(path) is { } time && path == GetPath(time))
            .OrderDescending(StringComparer.Ordinal);

    /// <summary>Returns the path of the backup that is made at this time.</summary>
    public string GetPath(DateTimeOffset time) =>
        $"{folder}/{time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}{extension}";

    private bool IsFromUndoneTime(string path) => ParseTime(path) is { } time && LastRestore?.HasUndone(time) is true;
}
