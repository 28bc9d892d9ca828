using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for the git repositories that stacks follow.</summary>
public static class SourceApi
{
    public static ApiRoute<ListResponse<SourceItem>> List => new(HttpMethod.Get, "/v1/sources");
    public static ApiRoute<SourceItem> Get => new(HttpMethod.Get, "/v1/stacks/{name}/source");
    public static ApiRoute<PutSourceRequest, StackChangeResponse> Put =>
        new(HttpMethod.Put, "/v1/stacks/{name}/source");
    public static ApiRoute<UpdateSourceRequest, StackChangeResponse> Update =>
        new(HttpMethod.Post, "/v1/stacks/{name}/source/update");
    public static ApiRoute<StackChangeResponse> Sync => new(HttpMethod.Post, "/v1/stacks/{name}/source/sync");
    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/stacks/{name}/source/progress");

    public static ApiRoute<SourceItem> Poll => new(HttpMethod.Post, "/v1/stacks/{name}/source/poll");
    public static ApiRoute<SourceItem> Pause => new(HttpMethod.Post, "/v1/stacks/{name}/source/pause");
    public static ApiRoute<SourceItem> Resume => new(HttpMethod.Post, "/v1/stacks/{name}/source/resume");
    public static ApiRoute<SourceItem> Remove => new(HttpMethod.Delete, "/v1/stacks/{name}/source");
}
