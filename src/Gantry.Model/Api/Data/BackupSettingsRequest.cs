using Gantry.Model.Backups;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/backups/settings</c>. Members that are null stay as they are.</summary>
/// <param name="Schedule">When the cluster is backed up: a cron expression in UTC, or <c>off</c>.</param>
/// <param name="Keep">How many cluster backups are kept; at least 1.</param>
/// <param name="S3">Where backups are uploaded to. Needs the credentials.</param>
/// <param name="Credentials">A permanent access key that may list, write and delete objects there.</param>
/// <param name="RemoveS3">Stops the uploads. Existing objects stay.</param>
/// <param name="VolumeSchedule">When services without <c>x-gantry.backup</c> are backed up: a cron expression in UTC, or <c>off</c>.</param>
/// <param name="UploadBytesPerSecond">The limit for the upload of each volume backup; 0 for none.</param>
public sealed record BackupSettingsRequest(
    string? Schedule = null,
    int? Keep = null,
    S3Address? S3 = null,
    S3Credentials? Credentials = null,
    bool RemoveS3 = false,
    string? VolumeSchedule = null,
    long? UploadBytesPerSecond = null
);
