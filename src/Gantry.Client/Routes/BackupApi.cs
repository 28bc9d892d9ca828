using Gantry.Model.Api;
using Gantry.Model.Settings;

namespace Gantry.Client.Routes;

/// <summary>The routes for backups of the cluster and of volumes.</summary>
public static class BackupApi
{
    /// <summary>On a response of <see cref="ReadFile"/>: the ID of the backup, if the current data is of another lineage.</summary>
    public const string OtherLineageHeader = "Gantry-Other-Lineage";

    public static ApiRoute<ListResponse<BackupFileItem>> List => new(HttpMethod.Get, "/v1/backups");
    public static ApiRoute<Stream> Download => new(HttpMethod.Get, "/v1/backups/archive");
    public static ApiRoute<RecoveryKeyItem> ExportRecoveryKey => new(HttpMethod.Post, "/v1/backups/recovery-key");
    public static ApiRoute<RunBackupRequest, BackupItem> Run => new(HttpMethod.Post, "/v1/backups/run");
    public static ApiRoute<RunBackupRequest, BackupItem> Verify => new(HttpMethod.Post, "/v1/backups/verify");
    public static ApiRoute<RestoreBackupRequest, RestorePlan> Restore => new(HttpMethod.Post, "/v1/backups/restore");
    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/backups/progress");
    public static ApiRoute<LoadDumpRequest, NodeOperationItem> LoadDump =>
        new(HttpMethod.Post, "/v1/backups/{backup}/load");
    public static ApiRoute<Stream> ReadFile => new(HttpMethod.Get, "/v1/backups/{backup}/file");
    public static ApiRoute<BackupFileItem> Remove => new(HttpMethod.Delete, "/v1/backups/{backup}");
    public static ApiRoute<BackupFileItem> Pin => new(HttpMethod.Post, "/v1/backups/{backup}/pin");
    public static ApiRoute<BackupFileItem> Unpin => new(HttpMethod.Post, "/v1/backups/{backup}/unpin");
    public static ApiRoute<BackupFileItem> AcceptShrink => new(HttpMethod.Post, "/v1/backups/{backup}/accept-shrink");
    public static ApiRoute<RecoveryKeyItem> RotateRecoveryKey =>
        new(HttpMethod.Post, "/v1/backups/recovery-key/rotate");
    public static ApiRoute<BackupSettingsRequest, BackupItem> Configure => new(HttpMethod.Post, "/v1/backups/settings");
    public static ApiRoute<ConfirmRestoreRequest, RestoreItem> ConfirmRestore =>
        new(HttpMethod.Post, "/v1/cluster/restore/confirm");
    public static ApiRoute<ChangeProgress> GetRestoreProgress => new(HttpMethod.Get, "/v1/cluster/restore/progress");
    public static ApiRoute<ClusterCopy> ResumeCopy => new(HttpMethod.Post, "/v1/cluster/copy/resume");
}
