using System.Diagnostics.CodeAnalysis;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Drills;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Features.Data.Backups.Restores;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Data.Backups;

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
            .AddSingleton<RepositoryProvider>()
            .AddSingleton<BackupCatalog>()
            .AddSingleton<RegistryBackups>()
            .AddSingleton<RestorePlanner>()
            .AddSingleton<RepositoryGateway>()
            .AddBackupPlan<ClusterBackupHandler>()
            .AddBackupPlan<VolumeBackupHandler>()
            .AddBackupPlan<DrillHandler>()
            .AddBackupPlan<RepositoryMaintenanceHandler>()
            .AddSingleton<INodeOperationHandler, RestoreHandler>()
            .AddSingleton<INodeOperationHandler, DumpLoadHandler>()
            .AddSingleton<IApiRoutes, DumpLoadRoutes>()
            .AddSingleton<INodeOperationHandler, StackSnapshotHandler>()
            .AddSingleton<LeaderLoop, BackupLoop>()
            .AddSingleton<LeaderLoop, DrillCleanupLoop>()
            .AddSingleton<LeaderLoop, RestoredCatalogLoop>()
            .AddSingleton<IApiRoutes, BackupRoutes>()
            .AddSingleton<IApiRoutes, VolumeBackupRoutes>()
            .AddSingleton<IApiRoutes>(provider => provider.GetRequiredService<RepositoryGateway>());

    /// <summary>Registers one kind of recurring work.</summary>
    public static IServiceCollection AddBackupPlan<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler
    >(this IServiceCollection services)
        where THandler : BackupPlanHandler =>
        services.AddSingleton<BackupPlanHandler, THandler>().AddSingleton<INodeOperationHandler, THandler>();
}
