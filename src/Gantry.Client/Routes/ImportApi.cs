using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for imports from Swarm and Compose.</summary>
public static class ImportApi
{
    public static ApiRoute<ImportRequest, ImportPlan> Start => new(HttpMethod.Post, "/v1/imports");
    public static ApiRoute<ImportRequest, ImportPlan> Undo => new(HttpMethod.Post, "/v1/imports/undo");
}
