namespace Gantry.Manager.Features.Access.Audit;

/// <summary>The types of the events about the audit log itself.</summary>
internal static class AuditEventType
{
    public const string ForwardingChanged = "audit.forwarding_changed";
    public const string ForwardingFailed = "audit.forwarding_failed";
}
