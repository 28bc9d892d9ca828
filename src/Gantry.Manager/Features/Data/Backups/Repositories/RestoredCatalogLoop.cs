using Gantry.Backup;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Model.Settings;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>After a restore of the cluster, gets its images from S3, and finds the backups that are newer than its state.</summary>
internal sealed partial class RestoredCatalogLoop(
    StateStore store,
    RegistryBackups registry,
    RepositoryProvider repositories,
    BackupCatalog catalog,
    EncryptionKeyStore keys,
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
        var problem = await TryAsync(() => ReadAsync(restore, ct));
        await Store.UpdateAsync(tx => Record(tx, problem), ct);
        if (problem is not null)
            LogFailed(_log, problem);
        _isDone = problem is null;
        return _isDone ? null : TimeSpan.Zero;
    }

    private static void Record(Transaction tx, string? problem)
    {
        if (tx.State.Settings is { Restore: { IsReadingStorage: true } restore } settings)
            tx.Put(
                settings with
                {
                    Restore = restore with { IsReadingStorage = problem is not null, StorageProblem = problem },
                }
            );
    }

    /// <returns>Why the work failed; null if it did not.</returns>
    private static async Task<string?> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception ex) when (ex is BackupException or IOException or SecretsLockedException or RegistryException)
        {
            return ex.Message;
        }
    }

    private async Task ReadAsync(ClusterRestore restore, CancellationToken ct)
    {
        await Store.UpdateAsync(repositories.SealCredentials, ct);
        var stacks = await repositories.ListStacksAsync(ct);
        keys.Delete(BackupStorageProvider.UnsealedCredentialsFile);

        // One damaged repository must not hide the others.
        var problem = await TryAsync(() => registry.RestoreAsync(restore.BackupCreatedAt, ct));
        foreach (var stack in stacks)
            problem = await TryAsync(() => catalog.SyncAsync([stack], ct)) ?? problem;
        if (problem is not null)
            throw new BackupException(problem);
    }

    [LoggerMessage(LogLevel.Warning, "Could not read the backups of images and volumes, retrying: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);
}
