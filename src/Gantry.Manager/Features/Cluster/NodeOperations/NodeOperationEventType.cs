namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>The event types of node operations. docs/event-types.md describes them.</summary>
internal static class NodeOperationEventType
{
    public const string Cancelled = "operation.cancelled";
    public const string Failed = "operation.failed";
    public const string RebootRequested = "node.reboot_requested";
    public const string Retried = "operation.retried";
    public const string Succeeded = "operation.succeeded";
}
