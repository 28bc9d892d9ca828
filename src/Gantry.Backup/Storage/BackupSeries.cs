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
        var written = await FindNewestAsync(since, now, ct);
        if (written is null)
            await WriteAsync(now, replaced: null, write, ct);
        await PruneAsync([this], written ?? now, keep, ct);
        return GetLocation(written ?? now);
    }

    /// <returns>The time of the newest backup in this period; null if it has none.</returns>
    public async Task<DateTimeOffset?> FindNewestAsync(
        DateTimeOffset since,
        DateTimeOffset now,
        CancellationToken ct
    ) => (await ListAsync(ct)).Select(ParseTime).FirstOrDefault(time => time > since.AddSeconds(-1) && time <= now);

    /// <summary>Writes the backup of this time.</summary>
    /// <param name="replaced">The time of an earlier attempt's file, which is deleted afterwards; null if there is none.</param>
    public async Task WriteAsync(
        DateTimeOffset time,
        DateTimeOffset? replaced,
        Func<Stream, Task> write,
        CancellationToken ct
    )
    {
        await storage.WriteAsync(GetPath(time), write, ct);
        if (replaced is { } earlier && GetPath(earlier) != GetPath(time))
            await storage.DeleteAsync(GetPath(earlier), ct);
    }

    /// <summary>Deletes the oldest backups of series that belong together, after those of this time were written.</summary>
    /// <remarks>A failed backup leaves files in only some of the series. Those must not displace parts of a whole one.</remarks>
    public static async Task PruneAsync(
        IReadOnlyList<BackupSeries> set,
        DateTimeOffset added,
        int keep,
        CancellationToken ct
    )
    {
        var expired = await Task.WhenAll(set.Select(series => series.ListExpiredAsync(added, keep, ct)));
        var newest = expired.Min(paths => paths.Max(ParseTime) ?? DateTimeOffset.MinValue);
        foreach (var (series, paths) in set.Zip(expired))
            await series.DeleteAsync(paths.Where(path => ParseTime(path) <= newest), ct);
    }

    /// <summary>Returns the file name or URL of the backup of this time.</summary>
    public string GetLocation(DateTimeOffset time) => storage.GetLocation(GetPath(time));

    /// <summary>Returns the paths of the backups, newest first.</summary>
    public async Task<IEnumerable<string>> ListAsync(CancellationToken ct) =>
        (await storage.ListAsync(folder, ct))
            .Select(backup => backup.Path)
            .Where(path => ParseTime(path) is { } time && path == GetPath(time))
            .OrderDescending(StringComparer.Ordinal);

    // The new backup does not have the latest name if the clock was set back.
    private async Task<List<string>> ListExpiredAsync(DateTimeOffset added, int keep, CancellationToken ct) =>
        [.. (await ListAsync(ct)).Where(path => path != GetPath(added) && !IsFromUndoneTime(path)).Skip(keep - 1)];

    private async Task DeleteAsync(IEnumerable<string> paths, CancellationToken ct)
    {
        foreach (var path in paths)
            await storage.DeleteAsync(path, ct);
    }

    private bool IsFromUndoneTime(string path) =>
        ParseTime(path) is var time && time > LastRestore?.BackupCreatedAt && time < LastRestore?.ConfirmedAt;

    private string GetPath(DateTimeOffset time) =>
        $"{folder}/{time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}{extension}";
}
