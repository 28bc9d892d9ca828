using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>Registers the routes and the loops of this folder.</summary>
internal static class UpgradesFeature
{
    public static IServiceCollection AddUpgrades(this IServiceCollection services) =>
        services
            .AddSingleton<NodeUpgradeClient>()
            .AddSingleton<INodeOperationHandler, UpgradeNodeHandler>()
            .AddSingleton<LeaderLoop, UpgradeLoop>()
            .AddSingleton<MigrationBackup>()
            .AddSingleton<LeaderLoop, DataMigrationLoop>()
            .AddSingleton<IApiRoutes, UpgradeRoutes>();
}
