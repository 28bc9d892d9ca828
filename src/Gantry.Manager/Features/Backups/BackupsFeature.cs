using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Backups;

/// <summary>Registers the operations, routes and loops of this folder.</summary>
internal static class BackupsFeature
{
    public static IServiceCollection AddBackups(this IServiceCollection services) =>
        services
            .AddSingleton<BackupOperations>()
            .AddSingleton<BackupStorageProvider>()
            .AddSingleton<ClusterArchiveBuilder>()
            .AddSingleton<RecoveryKeyFile>()
            .AddSingleton<UpdateBackupSettingsOperation>()
            .AddSingleton<LeaderLoop, ClusterBackupLoop>()
            .AddSingleton<INodeOperationHandler, ClusterBackupLoop>()
            .AddSingleton<LeaderLoop, VolumeBackupLoop>()
            .AddSingleton<INodeOperationHandler, VolumeBackupLoop>()
            .AddSingleton<IApiRoutes, BackupRoutes>();
}
