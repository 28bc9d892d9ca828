using Gantry.Model.Backups;
using Gantry.Model.Conditions;
using Gantry.Model.Settings;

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

    /// <summary>Whether the store is in an etcd that the user runs. Any one manager can then lead.</summary>
    public bool HasExternalEtcd { get; init; }

    /// <summary>The writable host folders, each with its service. No backup has their files.</summary>
    public IReadOnlyList<string> UnsavedFolders
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The repositories that still need an earlier recovery key, and <c>cluster</c> if its backups do.</summary>
    public IReadOnlyList<string> BackupsWithOldKey
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Null unless the cluster is a copy of another one.</summary>
    public ClusterCopy? Copy { get; init; }

    /// <summary>What is wrong in the cluster; empty if nothing is.</summary>
    public IReadOnlyList<Condition> Conditions
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The protections that the cluster lacks.</summary>
    public IReadOnlyList<ClusterRisk> Risks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Says in one or two sentences how many managers the cluster can lose.</summary>
    public string DescribeTolerance()
    {
        if (Managers.All(m => m.Role != ManagerItem.Leader))
            return HasExternalEtcd
                ? "This manager has no leader, so it is read-only. Check that etcd has a quorum. Containers keep running."
                : "This manager cannot reach a majority of the managers, so it is read-only. Containers keep running.";
        var voters = Managers.Where(m => m.Role is ManagerItem.Leader or ManagerItem.Follower).ToList();
        var spare = voters.Count(m => m.IsReachable) - (HasExternalEtcd ? 1 : (voters.Count / 2) + 1);
        return DescribeTolerance(voters.Count, spare);
    }

    private string DescribeTolerance(int count, int spare) =>
        (count, spare) switch
        {
            (1, _) =>
                "The cluster has one manager. To tolerate its loss, promote two nodes: gantry node promote NODE NODE",
            (2, _) when !HasExternalEtcd =>
                "The cluster has 2 managers and stops accepting changes if either fails. Promote a third node, or demote one.",
            (_, <= 0) => $"The cluster has {count} managers and stops accepting changes if another one fails.",
            _ => $"The cluster has {count} managers and tolerates the loss of {spare}.",
        };
}
