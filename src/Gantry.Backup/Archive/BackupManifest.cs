using Gantry.Model.Upgrades;

namespace Gantry.Backup.Archive;

/// <summary>The part of a cluster backup that can be read without the recovery key.</summary>
/// <param name="Version">The version of Gantry that made the backup.</param>
/// <param name="Epoch">The epoch of the store; with <paramref name="Revision"/>, the state that the backup holds.</param>
/// <param name="RecoveryKeyId">The <see cref="RecoveryKey.Id"/> of the key that decrypts the backup.</param>
/// <param name="HasPassphrase">Whether the secrets in the backup also need their passphrase.</param>
public sealed record BackupManifest(
    string ClusterId,
    string Version,
    long Epoch,
    long Revision,
    DateTimeOffset CreatedAt,
    string RecoveryKeyId,
    bool HasPassphrase
)
{
    /// <summary>Whether the backup is of a later release. Builds between two releases count as the earlier one.</summary>
    public bool IsNewerThan(string version) => ReleaseVersion.IsNewer(Version, version);
}
