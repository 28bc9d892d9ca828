namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>The event types of the cluster's registry. docs/event-types.md describes them.</summary>
internal static class ImageEventType
{
    public const string Pushed = "image.pushed";
    public const string Removed = "image.removed";
}
