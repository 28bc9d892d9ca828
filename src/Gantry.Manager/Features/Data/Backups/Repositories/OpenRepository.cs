using System.Text;
using System.Text.Json;
using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Host.Restic;
using Gantry.Model.Backups;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>A repository as the leader uses it: through restic, and as files. Source of the layout: restic's "References".</summary>
/// <param name="Folder">Its path in the storage.</param>
internal sealed record OpenRepository(
    BackupRepository Record,
    IBackupStorage Storage,
    string Folder,
    ResticClient Restic
) : IDisposable
{
    public const string Keys = "keys";
    public const string Locks = "locks";
    public const string Snapshots = "snapshots";

    /// <summary>Has a file for each good backup, with the IDs of its snapshots. restic ignores it.</summary>
    public const string Complete = "complete";

    /// <summary>Has a file <c>ID.SERVICE</c> for each backup that runs, or that has failed and left snapshots.</summary>
    public const string Started = "started";

    /// <summary>Has a file for each <see cref="BackupHold"/>, so that a restored cluster knows them.</summary>
    public const string Holds = "holds";

    /// <summary>A restic that could not refresh its lock has given up by then.</summary>
    private static readonly TimeSpan StaleLockAge = TimeSpan.FromMinutes(30);

    /// <summary>Lists the names of the files of one type.</summary>
    public async Task<HashSet<string>> ListAsync(string type, CancellationToken ct) =>
        [.. (await Storage.ListAsync($"{Folder}/{type}", ct)).Select(file => Path.GetFileName(file.Path))];

    public Task WriteLinesAsync(string type, string name, IEnumerable<string> lines, CancellationToken ct) =>
        WriteAsync(type, name, Encoding.ASCII.GetBytes(string.Join('\n', lines) + '\n'), ct);

    public Task WriteAsync(string type, string name, byte[] content, CancellationToken ct) =>
        GetWritableStorage().WriteAsync($"{Folder}/{type}/{name}", file => file.WriteAsync(content, ct).AsTask(), ct);

    public async Task<string[]> ReadLinesAsync(string type, string name, CancellationToken ct)
    {
        using var file = new StreamReader(await Storage.OpenAsync($"{Folder}/{type}/{name}", ct));
        return (await file.ReadToEndAsync(ct)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Unlike restic's commands, this needs no lock.</summary>
    public async Task DeleteAsync(string type, IEnumerable<string> names, CancellationToken ct)
    {
        foreach (var name in names)
            await GetWritableStorage().DeleteAsync($"{Folder}/{type}/{name}", ct);
    }

    /// <remarks><c>restic unlock</c> also removes the live lock of another machine that has the same host name.</remarks>
    public async Task RemoveStaleLocksAsync(DateTimeOffset now, CancellationToken ct)
    {
        foreach (var name in await ListAsync(Locks, ct))
        {
            try
            {
                var json = await Restic.RunAsync(["cat", "--no-lock", "lock", name], ct);
                if (now - JsonSerializer.Deserialize(json, ResticJsonContext.Default.ResticLock)?.Time > StaleLockAge)
                    await DeleteAsync(Locks, [name], ct);
            }
            catch (ResticException)
            {
                // Its owner has released it meanwhile. Any other cause fails the work that follows.
            }
        }
    }

    public void Dispose() => (Storage as IDisposable)?.Dispose();

    private IBackupStorage GetWritableStorage() =>
        Record.Original is { } original
            ? throw new BackupException(
                $"{Record.Location} belongs to cluster {original}. This copy of it only reads its backups."
            )
            : Storage;
}
