using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for services.</summary>
public static class ServiceApi
{
    public static ApiRoute<ListResponse<ServiceItem>> List => new(HttpMethod.Get, "/v1/services");
    public static ApiRoute<ServiceItem> Get => new(HttpMethod.Get, "/v1/services/{service}");
    public static ApiRoute<ScaleRequest, StackChangeResponse> Scale =>
        new(HttpMethod.Post, "/v1/services/{service}/scale");
    public static ApiRoute<ServiceUpdateRequest, StackChangeResponse> Update =>
        new(HttpMethod.Post, "/v1/services/{service}/update");
    public static ApiRoute<StackChangeResponse> Restart => new(HttpMethod.Post, "/v1/services/{service}/restart");
    public static ApiRoute<StackChangeResponse> RollBack => new(HttpMethod.Post, "/v1/services/{service}/rollback");
    public static ApiRoute<StackChangeResponse> Remove => new(HttpMethod.Delete, "/v1/services/{service}");
    public static ApiRoute<Explanation> Explain => new(HttpMethod.Get, "/v1/services/{service}/explanation");
    public static ApiRoute<LogLine> ReadLogs => new(HttpMethod.Get, "/v1/services/{service}/logs");
}
