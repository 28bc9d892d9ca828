using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>Registers the routes and the loop of this folder.</summary>
internal static class ManagersFeature
{
    public static IServiceCollection AddManagers(this IServiceCollection services) =>
        services
            .AddSingleton<ManagerHealthTracker>()
            .AddSingleton<LeaderLoop, MembershipLoop>()
            .AddSingleton<LeaderLoop, EtcdVersionLoop>()
            .AddSingleton<IApiRoutes, ManagerLinkRoutes>()
            .AddSingleton<IApiRoutes, ManagerRoutes>();
}
