namespace Gantry.Model.Notifications;

/// <summary>The kinds of alerts. Receivers depend on these names; docs/notifications.md describes them.</summary>
public static class AlertKind
{
    public const string BackupFailed = "backup_failed";
    public const string CertificateExpiring = "certificate_expiring";
    public const string DiskFilling = "disk_filling";
    public const string JobFailed = "job_failed";
    public const string CrashLoop = "crash_loop";
    public const string NodeDown = "node_down";
    public const string QuorumLost = "quorum_lost";
    public const string ReleaseFailed = "release_failed";
    public const string ServiceDegraded = "service_degraded";
    public const string Test = "test";
}
