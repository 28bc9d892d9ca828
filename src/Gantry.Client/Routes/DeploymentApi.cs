using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Client.Routes;

/// <summary>The routes for deployments.</summary>
public static class DeploymentApi
{
    public static ApiRoute<ListResponse<Deployment>> List => new(HttpMethod.Get, "/v1/deployments");
    public static ApiRoute<Deployment> Get => new(HttpMethod.Get, "/v1/deployments/{deployment}");

    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/deployments/{deployment}/progress");

    public static ApiRoute<Deployment> Control(RolloutAction action) =>
        new(HttpMethod.Post, $"/v1/deployments/{{deployment}}/{action.ToString().ToLowerInvariant()}");
}
