namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>The event types of an upgrade. docs/event-types.md describes them.</summary>
internal static class UpgradeEventType
{
    public const string Completed = "upgrade.completed";
    public const string DataMigrated = "upgrade.data_migrated";
    public const string Failed = "upgrade.failed";
    public const string NodeUpgraded = "upgrade.node_upgraded";
    public const string Started = "upgrade.started";
    public const string Uploaded = "upgrade.uploaded";
}
