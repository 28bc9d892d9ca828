namespace Gantry.Manager.Features.Data.Backups;

/// <summary>The event types of backups. docs/event-types.md describes them.</summary>
internal static class BackupEventType
{
    public const string CheckFailed = "backup.check_failed";
    public const string Configured = "backup.configured";
    public const string DumpLoadStarted = "backup.load_started";
    public const string Downloaded = "backup.downloaded";
    public const string DrillFailed = "backup.drill_failed";
    public const string DrillPassed = "backup.drill_passed";
    public const string Expired = "backup.expired";
    public const string Failed = "backup.failed";
    public const string KeyExported = "backup.key_exported";
    public const string KeyRotated = "backup.key_rotated";
    public const string Missing = "backup.missing";
    public const string Pinned = "backup.pinned";
    public const string Removed = "backup.removed";
    public const string Requested = "backup.requested";
    public const string RestoreStarted = "backup.restore_started";
    public const string Separate = "backup.separate";
    public const string ShrinkAccepted = "backup.shrink_accepted";
    public const string Shrunk = "backup.shrunk";
    public const string Succeeded = "backup.succeeded";
    public const string Unpinned = "backup.unpinned";
}
