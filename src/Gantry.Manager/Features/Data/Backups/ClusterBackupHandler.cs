using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.NodeOperations;
using Gantry.Model.ProjectFiles;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Makes the scheduled backups of the cluster: on the manager, and in S3 if that is configured.</summary>
internal sealed partial class ClusterBackupHandler(
    ClusterCertificateAuthority authority,
    MonotonicClock clock,
    ClusterArchiveBuilder builder,
    BackupStorageProvider storages,
    EncryptionKeyStore keys,
    RecoveryKeyFile recoveryKey,
    RegistryBackups registry,
    NodeImageImporter images,
    ILogger<ClusterBackupHandler> log
) : BackupPlanHandler(clock)
{
    public override NodeOperationType Type => NodeOperationType.BackUpCluster;

    // Workers do not trust a manager that is restored with an earlier CA, so a rotation needs a new backup at once.
    public override IEnumerable<BackupPlan> FindPlans(Snapshot state)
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

    protected override async Task<PlanResult> RunAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        // First, so that the archive refers to them. Without S3, the registry is not backed up.
        var warning = attempt.State.GetBackupSettings().S3 is null ? null : await images.ImportAsync(ct);
        var (previousKey, archive) = (recoveryKey.FindPrevious(), await builder.BuildAsync(ct));
        var keep = attempt.State.GetBackupSettings().Keep;
        var (locations, problems, foreign) = (new List<string>(), new List<string>(), new List<string>());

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

        if (problems.Count > 0)
            throw new BackupException(
                string.Join(' ', problems.Concat(locations.Select(location => $"It was saved only to {location}.")))
            );
        if (previousKey is not null)
            recoveryKey.DeletePrevious();
        if (foreign.Count > 0)
            throw new BackupException(
                $"It was saved, but another manager with this cluster's ID has written {ProjectPath.FormatList(foreign)}, so a restore may get the wrong state. Stop that manager, and delete these files. To test a copy of the cluster, restore it with --as-copy."
            );
        await registry.BackUpAsync(backupTime, Wall.GetUtcNow(), keep, ct);
        return new(
            locations,
            (BackupEventType.Succeeded, $"Backed up {plan.Name} to {string.Join(", ", locations)}."),
            warning
        );

        async Task SaveLocallyAsync()
        {
            var series = await AddAsync(storages.Local.WithSmallReserve(), Wall.GetUtcNow());
            if (archive.Manifest.HasPassphrase)
                await DeleteUnprotectedAsync(series, ct);
        }

        async Task UploadAsync()
        {
            using var s3 = storages.OpenS3(attempt.State);
            if (s3 is null)
                return;

            var (series, now) = (OpenSeries(s3), Wall.GetUtcNow());
            var present = (await series.ListAsync(ct)).ToList();
            var own = present.Intersect(plan.Status.Uploads ?? present).ToList();
            if (plan.Status.LastSuccessAt is { } after)
                foreign.AddRange(series.FindForeign(present.Except(own), after, backupTime));

            // Recorded first, because an upload that fails may still leave its file.
            await attempt.UpdateAsync(
                change =>
                    change.Tx.Put(
                        change.Tx.State.GetBackupStatus(plan.Id) with
                        {
                            Uploads = [.. own, series.GetPath(now)],
                        }
                    ),
                ct
            );
            await AddAsync(s3, now);
        }

        BackupSeries OpenSeries(IBackupStorage storage) =>
            new(storage, $"{archive.Manifest.ClusterId}/{plan.Name}", ClusterArchive.Extension)
            {
                LastRestore = attempt.State.Settings.Restore,
            };

        async Task<BackupSeries> AddAsync(IBackupStorage storage, DateTimeOffset now)
        {
            var series = OpenSeries(storage);
            locations.Add(
                await series.AddAsync(
                    backupTime,
                    now,
                    foreign is [] ? keep : int.MaxValue,
                    stream => stream.WriteAsync(archive.Bytes, ct).AsTask(),
                    ct
                )
            );
            if (previousKey is not null)
                await ReencryptAsync(storage, series, previousKey, ct);
            return series;
        }
    }

    // A restore must not bring the previous key back either.
    private async Task ReencryptAsync(
        IBackupStorage storage,
        BackupSeries series,
        RecoveryKey previous,
        CancellationToken ct
    )
    {
        var key = recoveryKey.GetOrCreate();
        foreach (var path in await series.ListAsync(ct))
        {
            ClusterArchive archive;
            await using (var stored = await storage.OpenAsync(path, ct))
            {
                try
                {
                    archive = await ClusterArchive.ReadAsync(stored, ct);
                }
                catch (BackupException)
                {
                    // A damaged backup is of no use with either key.
                    continue;
                }
            }

            if (archive.Manifest.RecoveryKeyId != previous.Id)
                continue;
            var content = archive.Decrypt(previous);
            var changed = ClusterArchive.Create(
                archive.Manifest with
                {
                    RecoveryKeyId = key.Id,
                },
                content with
                {
                    KeyFiles = RecoveryKeyFile.Replace(content.KeyFiles, key),
                },
                key
            );
            await storage.WriteAsync(path, stream => stream.WriteAsync(changed.Bytes, ct).AsTask(), ct);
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
