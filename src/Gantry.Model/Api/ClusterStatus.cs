using Gantry.Model.Backups;

namespace Gantry.Model.Api;

/// <summary>Response of <c>GET /v1/cluster/status</c>.</summary>
/// <param name="Manager">The node of the responding manager: the leader, if there is one.</param>
/// <param name="Version">The manager's version of Gantry.</param>
/// <param name="Backups">The backups of the cluster, then those of services by name.</param>
/// <param name="IsRecoveryKeyExported">Whether an administrator has ever fetched the key that decrypts the backups.</param>
/// <param name="S3">Where backups are uploaded to; null if they stay on the manager.</param>
/// <param name="Restore">Null unless the cluster is being restored from a backup.</param>
public sealed record ClusterStatus(
    string ClusterId,
    string Manager,
    string Version,
    IReadOnlyList<BackupItem> Backups,
    bool IsRecoveryKeyExported,
    S3Address? S3,
    RestoreItem? Restore
)
{
    /// <summary>All managers, and the nodes that are being promoted, by name.</summary>
    public IReadOnlyList<ManagerItem> Managers
    {
        get;
        init => field = value ?? [];
    } = [];
}
