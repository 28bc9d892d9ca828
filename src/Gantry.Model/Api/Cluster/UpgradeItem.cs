namespace Gantry.Model.Api;

/// <summary>The running upgrade of the cluster, or the last one.</summary>
/// <param name="Checksum">SHA-256 of the new binary.</param>
/// <param name="Backup">Where the backup before the upgrade was saved; null until it is made.</param>
/// <param name="Upgraded">The nodes that run the new binary, in the order of their upgrades.</param>
/// <param name="Current">The node that is being upgraded.</param>
/// <param name="FinishedAt">Null while it is running.</param>
/// <param name="Problem">Why it stopped before the last node.</param>
/// <param name="Operations">The IDs of its operations so far, one for each node.</param>
public sealed record UpgradeItem(
    string Version,
    string Checksum,
    string? Backup,
    IReadOnlyList<string> Upgraded,
    string? Current,
    DateTimeOffset? FinishedAt,
    string? Problem,
    IReadOnlyList<int> Operations
);

/// <summary>Response of <c>GET /v1/cluster/upgrade</c>.</summary>
/// <param name="Upgrade">Null if none was ever started.</param>
public sealed record UpgradeStatus(UpgradeItem? Upgrade);
