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
    /// <param name="time">Names the backup. If it exists already, it is not written again.</param>
    /// <param name="keep">How many backups remain, including the new one.</param>
    /// <returns>The location of the new backup.</returns>
    /// <exception cref="BackupException">The storage has failed.</exception>
    public async Task<string> AddAsync(DateTimeOffset time, int keep, Func<Stream, Task> write, CancellationToken ct)
    {
        if (!await ContainsAsync(time, ct))
            await WriteAsync(time, write, ct);
        return await PruneAsync(time, keep, ct);
    }

    public async Task<bool> ContainsAsync(DateTimeOffset time, CancellationToken ct) =>
        (await ListAsync(ct)).Contains(GetPath(time));

    /// <summary>Writes a backup, or replaces the one of this time.</summary>
    public Task WriteAsync(DateTimeOffset time, Func<Stream, Task> write, CancellationToken ct) =>
        storage.WriteAsync(GetPath(time), write, ct);

    /// <summary>Deletes the oldest backups, after the one of this time was written.</summary>
    /// <inheritdoc cref="AddAsync"/>
    public async Task<string> PruneAsync(DateTimeOffset time, int keep, CancellationToken ct)
    {
        // The new backup does not have the latest name if the clock was set back.
        var (added, existing) = (GetPath(time), await ListAsync(ct));
        foreach (var expired in existing.Where(path => path != added && !IsFromUndoneTime(path)).Skip(keep - 1))
            await storage.DeleteAsync(expired, ct);
        return storage.GetLocation(added);
    }

    /// <summary>Returns the paths of the backups, newest first.</summary>
    public async Task<IEnumerable<string>> ListAsync(CancellationToken ct) =>
        (await storage.ListAsync(folder, ct))
            .Select(backup => backup.Path)
            .Where(path => ParseTime(path) is { } time && path == GetPath(time))
            .OrderDescending(StringComparer.Ordinal);

    private bool IsFromUndoneTime(string path) =>
        ParseTime(path) is var time && time > LastRestore?.BackupCreatedAt && time < LastRestore?.ConfirmedAt;

    private string GetPath(DateTimeOffset time) =>
        $"{folder}/{time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}{extension}";
}
