using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for the audit log.</summary>
public static class AuditApi
{
    public static ApiRoute<ListResponse<EventItem>> List => new(HttpMethod.Get, "/v1/audit");
    public static ApiRoute<EventItem> Export => new(HttpMethod.Get, "/v1/audit/export");
    public static ApiRoute<EventIntegrityReport> Verify => new(HttpMethod.Get, "/v1/audit/verification");
    public static ApiRoute<AuditForwardingItem> GetForwarding => new(HttpMethod.Get, "/v1/audit/forwarding");
    public static ApiRoute<AuditForwardingRequest, AuditForwardingItem> SetForwarding =>
        new(HttpMethod.Put, "/v1/audit/forwarding");
}
