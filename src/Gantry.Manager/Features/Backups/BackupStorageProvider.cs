using System.Text.Json;
using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Backups;

/// <summary>The places of scheduled backups. In each, a cluster uses the folder that is named after its ID.</summary>
internal sealed class BackupStorageProvider(FolderBackupStorage local, DataKeyCipher cipher)
{
    public FolderBackupStorage Local => local;

    /// <returns>Null if S3 is not configured.</returns>
    /// <exception cref="SecretsLockedException">The access key cannot be read yet.</exception>
    public S3BackupStorage? OpenS3(Snapshot state) =>
        state.GetBackupSettings() is { S3: { } location, SealedCredentials: { } credentials }
            ? new S3BackupStorage(
                location,
                JsonSerializer.Deserialize(cipher.Open(credentials), ApiJsonContext.Default.S3Credentials)!
            )
            : null;

    /// <summary>Lists the cluster's backups in all places, oldest first.</summary>
    /// <exception cref="BackupException">A storage has failed.</exception>
    public async Task<List<BackupFileItem>> ListAsync(Snapshot state, CancellationToken ct)
    {
        using var s3 = OpenS3(state);
        var files = new List<BackupFileItem>();
        foreach (var storage in s3 is null ? [local] : (IBackupStorage[])[local, s3])
            files.AddRange(
                from backup in await storage.ListAsync($"{state.Settings.ClusterId}", ct)
                let createdAt = BackupSeries.ParseTime(backup.Path)
                where createdAt is not null
                select new BackupFileItem(
                    backup.Path.Split('/')[1],
                    storage.GetLocation(backup.Path),
                    backup.Bytes,
                    createdAt.Value
                )
            );
        return [.. files.OrderBy(file => file.CreatedAt).ThenBy(file => file.Location, StringComparer.Ordinal)];
    }
}
