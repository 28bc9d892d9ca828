using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for events.</summary>
public static class EventApi
{
    public static ApiRoute<ListResponse<EventItem>> List => new(HttpMethod.Get, "/v1/events");
    public static ApiRoute<ListResponse<ActivityItem>> ListActivity => new(HttpMethod.Get, "/v1/activity");
    public static ApiRoute<EventIntegrityReport> Verify => new(HttpMethod.Get, "/v1/events/verification");
}
