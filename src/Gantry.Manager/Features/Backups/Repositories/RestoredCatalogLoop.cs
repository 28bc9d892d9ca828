using Gantry.Backup;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Backups.Repositories;

/// <summary>After a restore of the cluster, gets its images from S3, and finds the backups that are newer than its state.</summary>
internal sealed partial class RestoredCatalogLoop(
    StateStore store,
    RegistryBackups registry,
    BackupCatalog catalog,
    TimeProvider time,
    ILogger<RestoredCatalogLoop> log
) : SnapshotLoop(store, time, log)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    private readonly ILogger _log = log;
    private bool _isDone;

    protected override bool RunsDuringRestore => true;

    protected override TimeSpan MinInterval => RetryDelay;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (_isDone || state.Settings.Restore is not { } restore)
            return null;
        try
        {
            await registry.RestoreAsync(restore.BackupCreatedAt, ct);
            await catalog.SyncAsync(state.GetBackedUpStacks(), ct);
            _isDone = true;
            return null;
        }
        catch (Exception ex) when (ex is BackupException or IOException or SecretsLockedException or RegistryException)
        {
            LogFailed(_log, ex.Message);
            return TimeSpan.Zero;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Could not read the backups of images and volumes, retrying: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);
}
