namespace Gantry.Model.Conditions;

/// <summary>The types of conditions and of alerts. Receivers depend on these names; docs/conditions.md describes them.</summary>
public static class ConditionType
{
    public const string BackupFailed = "backup_failed";
    public const string BackupShrunk = "backup_shrunk";
    public const string BackupsOff = "backups_off";
    public const string BuildOutdated = "build_outdated";
    public const string CertificateExpiring = "certificate_expiring";
    public const string CertificateFailed = "certificate_failed";
    public const string ClockAhead = "clock_ahead";
    public const string CommitRefused = "commit_refused";
    public const string CommitWaiting = "commit_waiting";
    public const string CrashLoop = "crash_loop";
    public const string DataNotRestored = "data_not_restored";
    public const string DiskFilling = "disk_filling";
    public const string DiskStalled = "disk_stalled";
    public const string DiskUnwritable = "disk_unwritable";
    public const string DrillFailed = "drill_failed";
    public const string EtcdOutdated = "etcd_outdated";
    public const string FolderLeftBehind = "folder_left_behind";
    public const string FolderUnprotected = "folder_unprotected";
    public const string FrequentRestarts = "frequent_restarts";
    public const string ImageOutdated = "image_outdated";
    public const string IngressBlocked = "ingress_blocked";
    public const string JobFailed = "job_failed";
    public const string JobStalled = "job_stalled";
    public const string LoopFailing = "loop_failing";
    public const string ManagerUnhealthy = "manager_unhealthy";
    public const string NetworkUnavailable = "network_unavailable";
    public const string NodeCloned = "node_cloned";
    public const string NodeDown = "node_down";
    public const string NodeFlapping = "node_flapping";
    public const string NotApplied = "not_applied";
    public const string OptionsDiffer = "options_differ";
    public const string PortOpen = "port_open";
    public const string PreviewsUnprotected = "previews_unprotected";
    public const string QuorumLost = "quorum_lost";
    public const string ReconcileFailed = "reconcile_failed";
    public const string ReleaseFailed = "release_failed";
    public const string ReplicasNotSpread = "replicas_not_spread";
    public const string RequestsFailing = "requests_failing";
    public const string ResourceDrifted = "resource_drifted";
    public const string RestorePending = "restore_pending";
    public const string RouteUnencrypted = "route_unencrypted";
    public const string SecretsLocked = "secrets_locked";
    public const string ServiceDegraded = "service_degraded";
    public const string SourcePaused = "source_paused";
    public const string SourceUnreachable = "source_unreachable";
    public const string StandbyBehind = "standby_behind";
    public const string StoreUnwritable = "store_unwritable";
    public const string TasksRejected = "tasks_rejected";
    public const string TmpfsNotShared = "tmpfs_not_shared";
    public const string TokenExpiring = "token_expiring";
    public const string VariableHidden = "variable_hidden";
    public const string VolumeUnavailable = "volume_unavailable";
    public const string WritesLeftBehind = "writes_left_behind";
}
