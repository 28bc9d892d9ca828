using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.VolumeMoves;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class VolumesFeature
{
    public static IServiceCollection AddVolumes(this IServiceCollection services) =>
        services
            .AddSingleton<ChangeVolumeHomeOperation>()
            .AddSingleton<RemoveVolumeOperation>()
            .AddSingleton<UseKeptCopyOperation>()
            .AddSingleton<VolumeBackupRelay>()
            .AddSingleton<VolumeCopyInspector>()
            .AddSingleton<VolumeContentReader>(provider =>
                provider.GetRequiredService<VolumeCopyInspector>().ReadContentsAsync
            )
            .AddSingleton<VolumeDiskUsageCollector>()
            .AddSingleton<INodeOperationHandler, VolumeMoveHandler>()
            .AddSingleton<LeaderLoop, KeptCopyLoop>()
            .AddSingleton<LeaderLoop, VolumeMoveLoop>()
            .AddSingleton<IApiRoutes, VolumeHomeRoutes>()
            .AddSingleton<IApiRoutes, VolumeRoutes>();
}
