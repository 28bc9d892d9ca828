using System.Text.Json.Serialization;
using Gantry.Model.Secrets;

namespace Gantry.Model.Backups;

/// <summary>The stored settings of scheduled backups. A cluster without this record uses the defaults.</summary>
/// <param name="Schedule">
/// When the cluster is backed up: a cron expression in UTC, or <see cref="Off"/>. Null: once an hour.
/// </param>
/// <param name="Keep">How many cluster backups each storage keeps.</param>
public sealed record BackupSettings(string? Schedule = null, int Keep = BackupSettings.DefaultKeep) : IEncryptedObject
{
    /// <summary>The name of the only record.</summary>
    public const string Name = "backups";

    public const string Off = "off";
    public const string Nightly = "0 3 * * *";
    public const int DefaultKeep = 48;

    /// <summary>Null: backups stay on the manager.</summary>
    public S3Address? S3 { get; init; }

    /// <summary>The <see cref="S3Credentials"/> as JSON, encrypted with the data key.</summary>
    public byte[]? SealedCredentials { get; init; }

    /// <summary>When the volumes that no <c>x-gantry.backup</c> saves are backed up: a cron expression in UTC, or <see cref="Off"/>. Null if nobody has chosen.</summary>
    public string? VolumeSchedule { get; init; }

    /// <summary>Whether volumes are backed up while nobody has chosen. Set when a cluster is created. See decision 0096.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNightlyByDefault { get; init; }

    /// <summary>The limit for the upload of each volume backup. Null: none.</summary>
    public long? UploadBytesPerSecond { get; init; }

    /// <summary>The ID of the recovery key that an administrator has last exported; null if nobody has.</summary>
    public string? ExportedKeyId { get; init; }

    byte[] IEncryptedObject.Ciphertext => SealedCredentials ?? [];

    string IEncryptedObject.Description => "the S3 access key for backups";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedCredentials = ciphertext,
        };

    /// <summary>Whether the schedule of volumes is one that nobody has asked for, and so must not disturb.</summary>
    public bool UsesDefault() => IsNightlyByDefault && VolumeSchedule is null;

    /// <returns>When the volumes without a policy are backed up; null for never.</returns>
    public string? GetVolumeSchedule() =>
        UsesDefault() ? Nightly
        : VolumeSchedule is Off ? null
        : VolumeSchedule;
}
