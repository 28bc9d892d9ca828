namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>The event types of notifications. docs/event-types.md describes them.</summary>
internal static class NotificationEventType
{
    public const string Added = "notification.added";
    public const string Failed = "notification.failed";
    public const string Removed = "notification.removed";
    public const string Silenced = "notification.silenced";
    public const string Tested = "notification.tested";
    public const string Unsilenced = "notification.unsilenced";
}
