namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>The event types of managers. docs/event-types.md describes them.</summary>
internal static class ManagerEventType
{
    public const string Demoted = "manager.demoted";
    public const string Elected = "manager.elected";
    public const string Failed = "manager.failed";
    public const string Joined = "manager.joined";
    public const string Left = "manager.left";
    public const string Moved = "manager.moved";
    public const string Promoted = "manager.promoted";
    public const string Transferring = "manager.transferring";
}
