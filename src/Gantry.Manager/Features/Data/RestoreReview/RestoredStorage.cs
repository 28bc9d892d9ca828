using System.Text.Json;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Points a restored store to the storage that its backup came from: the one that it knows may be gone. Pure.</summary>
internal static class RestoredStorage
{
    public static void Adopt(
        Transaction tx,
        Dictionary<string, byte[]> keyFiles,
        S3Address address,
        S3Credentials credentials,
        DateTimeOffset now
    )
    {
        var settings = tx.State.GetBackupSettings();

        // A key that expires is of no use for scheduled backups.
        if (credentials.SessionToken is [_, ..] && settings.S3?.Url.TrimEnd('/') == address.Url)
            return;
        keyFiles[BackupStorageProvider.UnsealedCredentialsFile] = JsonSerializer.SerializeToUtf8Bytes(
            credentials,
            ApiJsonContext.Default.S3Credentials
        );
        tx.Put(settings with { S3 = address, SealedCredentials = null });
        foreach (
            var repository in tx
                .State.GetAll<BackupRepository>()
                .Where(r => r is { S3: not null, Original: null } && r.S3 == settings.S3)
        )
            Replace(tx, repository, RepositoryProvider.PlaceInS3(repository, address, tx.State.Settings.ClusterId));
        tx.AddEvent(
            new ClusterEvent(
                now,
                BackupEventType.Configured,
                $"The restore set the storage of backups to {address.Url} at {address.Endpoint}, with its own access key."
            )
        );
    }

    /// <summary>Stores a repository under another name, with its backups.</summary>
    public static void Replace(Transaction tx, BackupRepository repository, BackupRepository next)
    {
        tx.Remove(repository);
        tx.Put(next);
        foreach (var backup in tx.State.GetAll<VolumeBackup>().Where(backup => backup.Repository == repository.Name))
            tx.Put(backup with { Repository = next.Name });
    }
}
