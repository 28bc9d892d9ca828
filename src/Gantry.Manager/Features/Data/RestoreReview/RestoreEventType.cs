namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>The event types of a restore. docs/event-types.md describes them.</summary>
internal static class RestoreEventType
{
    public const string Completed = "restore.completed";
    public const string Confirmed = "restore.confirmed";
    public const string Copied = "restore.copied";
    public const string CopyResumed = "restore.copy_resumed";
    public const string Started = "restore.started";
}
