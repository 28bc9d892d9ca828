using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Data.Standbys;

/// <summary>Registers the operations, routes and loops of this folder.</summary>
internal static class StandbysFeature
{
    public static IServiceCollection AddStandbys(this IServiceCollection services) =>
        services
            .AddBackupPlan<StandbySyncHandler>()
            .AddSingleton<INodeOperationHandler, FailoverHandler>()
            .AddSingleton<LeaderLoop, StandbyCleanupLoop>()
            .AddSingleton<IApiRoutes, FailoverRoutes>();
}

/// <summary>The event types of standby copies. docs/event-types.md describes them.</summary>
internal static class StandbyEventType
{
    public const string FailoverStarted = "volume.failover_started";
    public const string Failed = "volume.standby_failed";
    public const string Ready = "volume.standby_ready";
    public const string Repaired = "volume.standby_repaired";
}
