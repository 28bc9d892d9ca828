namespace Gantry.Manager.Changes;

/// <summary>The event types of git sources. docs/event-types.md describes them.</summary>
internal static class SourceEventType
{
    public const string Building = "source.building";
    public const string Failed = "source.failed";
    public const string Paused = "source.paused";
    public const string PreviewCreated = "source.preview_created";
    public const string PreviewRemoved = "source.preview_removed";
    public const string Refused = "source.refused";
    public const string Removed = "source.removed";
    public const string Resumed = "source.resumed";
    public const string Set = "source.set";
    public const string StatusFailed = "source.status_failed";
    public const string Waiting = "source.waiting";
}
