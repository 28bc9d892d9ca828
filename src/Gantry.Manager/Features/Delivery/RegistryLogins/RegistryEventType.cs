namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>The event types of registry logins. docs/event-types.md describes them.</summary>
internal static class RegistryEventType
{
    public const string Login = "registry.login";
    public const string Removed = "registry.removed";
}
