namespace Gantry.Model.Api;

/// <summary>The syslog server that gets the audit log.</summary>
/// <param name="Address">Null if the audit log is not forwarded.</param>
/// <param name="Problem">Why the last attempt failed; null if it succeeded.</param>
public sealed record AuditForwardingItem(string? Address = null, string? Problem = null);

/// <summary>Body of <c>PUT /v1/audit/forwarding</c>.</summary>
/// <param name="Address"><c>udp://</c>, <c>tcp://</c> or <c>tls://HOST[:PORT]</c>. Null ends the forwarding.</param>
/// <param name="CaCertificate">For <c>tls</c>: the CA of the server's certificate, as PEM.</param>
public sealed record AuditForwardingRequest(string? Address, string? CaCertificate = null);
