using System.Diagnostics.CodeAnalysis;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Registers the routes of all kinds of resources, and the handlers of shared volumes, Swarms and K3s.</summary>
internal static class ProvisioningFeature
{
    public static IServiceCollection AddProvisioning(this IServiceCollection services) =>
        services
            .AddSingleton<ResourceCredentialsCipher>()
            .AddResourceHandler<SharedVolumeHandler>()
            .AddSingleton<IStackDeployHook, SharedVolumeDeployHook>()
            .AddResourceHandler<SwarmHandler>()
            .AddResourceHandler<K3sHandler>()
            .AddSingleton<SwarmDeployHandler>()
            .AddSingleton<INodeOperationHandler>(provider => provider.GetRequiredService<SwarmDeployHandler>())
            .AddSingleton<LeaderLoop, DriftLoop>()
            .AddSingleton<IApiRoutes, ResourceRoutes>()
            .AddSingleton<IApiRoutes, ResourceAccessRoutes>();

    public static IServiceCollection AddResourceHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(this IServiceCollection services)
        where T : ResourceHandler =>
        services
            .AddSingleton<T>()
            .AddSingleton<ResourceHandler>(provider => provider.GetRequiredService<T>())
            .AddSingleton<INodeOperationHandler>(provider => provider.GetRequiredService<T>());
}
