namespace Gantry.Manager.Features.Backups;

/// <summary>The event types of backups. docs/event-types.md describes them.</summary>
internal static class BackupEventType
{
    public const string Configured = "backup.configured";
    public const string Downloaded = "backup.downloaded";
    public const string Failed = "backup.failed";
    public const string KeyExported = "backup.key_exported";
    public const string Requested = "backup.requested";
    public const string Succeeded = "backup.succeeded";
}
