using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class ClusterFeature
{
    public static IServiceCollection AddCluster(this IServiceCollection services) =>
        services
            .AddSingleton<RebalanceTasksOperation>()
            .AddSingleton<RotateCaOperation>()
            .AddSingleton<UpdateClusterSettingsOperation>()
            .AddSingleton<DecryptionCheck>()
            .AddSingleton<LeaderLoop, IdempotencyLoop>()
            .AddSingleton<IApiRoutes, CaRoutes>()
            .AddSingleton<IApiRoutes, ClusterRoutes>()
            .AddSingleton<IApiRoutes, ClusterStatusRoutes>()
            .AddSingleton<IApiRoutes, RebalanceRoutes>()
            .AddSingleton<IApiRoutes, ServerStatusRoutes>();
}
