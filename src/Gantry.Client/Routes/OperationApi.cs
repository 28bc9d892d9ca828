using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for long-running operations.</summary>
public static class OperationApi
{
    public static ApiRoute<ListResponse<NodeOperationItem>> List => new(HttpMethod.Get, "/v1/operations");
    public static ApiRoute<NodeOperationItem> Get => new(HttpMethod.Get, "/v1/operations/{operation}");
    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/operations/{operation}/progress");
    public static ApiRoute<NodeOperationItem> Retry => new(HttpMethod.Post, "/v1/operations/{operation}/retry");
    public static ApiRoute<NodeOperationItem> Cancel => new(HttpMethod.Post, "/v1/operations/{operation}/cancel");
}
