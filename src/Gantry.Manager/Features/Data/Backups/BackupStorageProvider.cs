using System.Text.Json;
using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>The places of scheduled backups. In each, a cluster uses the folder that is named after its ID.</summary>
internal sealed class BackupStorageProvider(FolderBackupStorage local, DataKeyCipher cipher, EncryptionKeyStore keys)
{
    /// <summary>The key file with the access key of a restore, until the manager has sealed it. That may need a passphrase.</summary>
    public const string UnsealedCredentialsFile = "restore-s3.json";

    public FolderBackupStorage Local => local;

    /// <returns>Null if S3 is not configured.</returns>
    /// <exception cref="SecretsLockedException">The access key cannot be read yet.</exception>
    public S3Credentials? FindCredentials(Snapshot state) =>
        state.GetBackupSettings().SealedCredentials is { } credentials
            ? JsonSerializer.Deserialize(cipher.Open(credentials), ApiJsonContext.Default.S3Credentials)
        : keys.Read(UnsealedCredentialsFile) is { } unsealed
            ? JsonSerializer.Deserialize(unsealed, ApiJsonContext.Default.S3Credentials)
        : null;

    /// <inheritdoc cref="FindCredentials"/>
    public S3BackupStorage? OpenS3(Snapshot state) =>
        state.GetBackupSettings().S3 is { } location ? new S3BackupStorage(location, FindCredentials(state)!) : null;

    /// <summary>Lists the backups that are files, in one place.</summary>
    /// <exception cref="BackupException">The storage has failed.</exception>
    public static async Task<IEnumerable<BackupFileItem>> ListAsync(
        IBackupStorage storage,
        Snapshot state,
        CancellationToken ct
    ) =>
        from backup in await storage.ListAsync($"{state.Settings.ClusterId}", ct)
        let createdAt = BackupSeries.ParseTime(backup.Path)
        where createdAt is not null
        select new BackupFileItem(
            backup.Path.Split('/')[1],
            storage.GetLocation(backup.Path),
            backup.Bytes,
            createdAt.Value
        );
}
