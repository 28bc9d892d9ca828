namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>The event types of objects without a compose file. docs/event-types.md describes them.</summary>
internal static class StandaloneEventType
{
    public const string NetworkCreated = "network.created";
    public const string NetworkRemoved = "network.removed";
    public const string TaskStopping = "task.stopping";
    public const string VolumeCreated = "volume.created";
}
