using Gantry.Model.Migrations;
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
    /// <summary>The data version of its objects; 0 if they have none.</summary>
    public int DataVersion { get; init; }

    /// <summary>Says why this build cannot restore it. Builds between two releases count as the earlier one.</summary>
    /// <param name="version">The version of this build.</param>
    /// <returns>Null unless a later release has made it, or it has a newer data version.</returns>
    public string? FindVersionProblem(string version) =>
        ReleaseVersion.IsNewer(Version, version)
            ? $"It was made by Gantry {Version}, but this is {version}. Install {Version} or later."
            : DataFormat.Current.FindVersionProblem("It", DataVersion);
}
