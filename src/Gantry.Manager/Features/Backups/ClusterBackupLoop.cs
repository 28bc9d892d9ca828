using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Backups;

/// <summary>Makes the scheduled backups of the cluster: on the manager, and in S3 if that is configured.</summary>
internal sealed partial class ClusterBackupLoop(
    StateStore store,
    ClusterCertificateAuthority authority,
    MonotonicClock clock,
    IdGenerator ids,
    ClusterArchiveBuilder builder,
    BackupStorageProvider storages,
    EncryptionKeyStore keys,
    ILogger<ClusterBackupLoop> log
) : BackupLoop(store, clock, ids, log)
{
    // Workers do not trust a manager that is restored with an earlier CA, so a rotation needs a new backup at once.
    protected override IEnumerable<BackupPlan> FindPlans(Snapshot state)
    {
        var (plan, caKeys) = (BackupPlan.CreateForCluster(state), authority.Keys);
        var keyState = $"{caKeys.Fingerprint} {keys.HasPassphrase}";
        var wasEverRotated = caKeys.CrossSigned is not null;
        return
        [
            plan with
            {
                KeyState = keyState,
                HaveKeysChanged = plan.Status.KeyState is { } last ? last != keyState : wasEverRotated,
            },
        ];
    }

    protected override NodeOperationType OperationType => NodeOperationType.BackUpCluster;

    protected override TimeSpan GetTimeout(BackupPlan plan) => TimeSpan.FromMinutes(15);

    protected override async Task<IReadOnlyList<string>> BackUpAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        CancellationToken ct
    )
    {
        var archive = await builder.BuildAsync(ct);
        var (locations, problems) = (new List<string>(), new List<string>());

        // Each copy matters most when the other one fails.
        foreach (var save in (Func<Task>[])[SaveLocallyAsync, UploadAsync])
        {
            try
            {
                await save();
            }
            catch (Exception ex) when (ex is BackupException or SecretsLockedException)
            {
                problems.Add(ex.Message);
            }
        }

        return problems.Count == 0
            ? locations
            : throw new BackupException(
                string.Join(' ', problems.Concat(locations.Select(location => $"It was saved only to {location}.")))
            );

        async Task SaveLocallyAsync()
        {
            var series = await AddAsync(storages.Local.WithSmallReserve());
            if (archive.Manifest.HasPassphrase)
                await DeleteUnprotectedAsync(series, ct);
        }

        async Task UploadAsync()
        {
            using var s3 = storages.OpenS3(Store.Current);
            if (s3 is not null)
                await AddAsync(s3);
        }

        async Task<BackupSeries> AddAsync(IBackupStorage storage)
        {
            var series = new BackupSeries(
                storage,
                $"{archive.Manifest.ClusterId}/{plan.Name}",
                ClusterArchive.Extension
            )
            {
                LastRestore = Store.Current.Settings.Restore,
            };
            locations.Add(
                await series.AddAsync(
                    backupTime,
                    Time.GetUtcNow(),
                    plan.Keep,
                    stream => stream.WriteAsync(archive.Bytes, ct).AsTask(),
                    ct
                )
            );
            return series;
        }
    }

    // The recovery key is on the same disk, so these backups would give away what the passphrase protects.
    private async Task DeleteUnprotectedAsync(BackupSeries series, CancellationToken ct)
    {
        foreach (var path in await series.ListAsync(ct))
        {
            if (
                await ClusterArchive.FindManifestAsync(storages.Local.GetLocation(path), ct)
                is not { HasPassphrase: false }
            )
                continue;
            await storages.Local.DeleteAsync(path, ct);
            LogUnprotectedDeleted(path);
        }
    }

    [LoggerMessage(
        LogLevel.Information,
        "Deleted the local backup {Path}, because it was made before the secrets had a passphrase"
    )]
    private partial void LogUnprotectedDeleted(string path);
}
