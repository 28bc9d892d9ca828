using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Deployments;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class DeploymentsFeature
{
    public static IServiceCollection AddDeployments(this IServiceCollection services) =>
        services.AddSingleton<RolloutControlOperation>().AddSingleton<IApiRoutes, DeploymentRoutes>();
}
