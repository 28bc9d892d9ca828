namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>The event types of provisioned resources. docs/event-types.md describes them.</summary>
internal static class ResourceEventType
{
    public const string Changed = "resource.changed";
    public const string CredentialsRead = "resource.credentials_read";
    public const string Drifted = "resource.drifted";
    public const string Removing = "resource.removing";
    public const string StackDeployed = "resource.stack_deployed";
}
