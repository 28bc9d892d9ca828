using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Migrations;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>
/// Backs up a store of an older data version, once in a term. The backup is one of the manager's local backups, and needs
/// neither S3 nor unlocked secrets.
/// </summary>
internal sealed partial class MigrationBackup(
    StateStore store,
    ClusterArchiveBuilder builder,
    BackupStorageProvider storages,
    TimeProvider time,
    ILogger<MigrationBackup> log
)
{
    /// <summary>Null until the backup is made.</summary>
    public string? Location { get; private set; }

    /// <summary>
    /// Makes the backup, unless it exists or the store is current. A store that is being restored still has the backup
    /// that it came from. A failure is only logged: the manager works without the migration.
    /// </summary>
    public async Task SaveIfNeededAsync(CancellationToken ct)
    {
        var state = store.Current;
        if (Location is not null || state.DataVersion == DataFormat.Current.Version || state.Settings.IsRestoring)
            return;

        try
        {
            Location = await SaveAsync(ct);
            LogSaved(state.DataVersion, Location);
        }
        catch (Exception ex) when (ex is BackupException or StoreUnavailableException or IOException)
        {
            LogFailed(ex.Message);
        }
    }

    private async Task<string> SaveAsync(CancellationToken ct)
    {
        var archive = await builder.BuildAsync(ct);
        var series = new BackupSeries(
            storages.Local.WithSmallReserve(),
            $"{archive.Manifest.ClusterId}/{BackupPlan.CreateForCluster(store.Current).Name}",
            ClusterArchive.Extension
        );
        var now = time.GetUtcNow();
        return await series.AddAsync(
            since: now,
            now,
            keep: int.MaxValue,
            stream => stream.WriteAsync(archive.Bytes, ct).AsTask(),
            ct
        );
    }

    [LoggerMessage(LogLevel.Information, "Backed up the store of data version {Version} to {Location}")]
    private partial void LogSaved(int version, string location);

    [LoggerMessage(LogLevel.Error, "The store is not migrated yet, because its backup has failed: {Reason}")]
    private partial void LogFailed(string reason);
}
