using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class StandaloneFeature
{
    public static IServiceCollection AddStandalone(this IServiceCollection services) =>
        services
            .AddSingleton<IApiRoutes, StandaloneIngressRoutes>()
            .AddSingleton<IApiRoutes, StandaloneNetworkRoutes>()
            .AddSingleton<IApiRoutes, StandaloneTaskRoutes>()
            .AddSingleton<IApiRoutes, StandaloneVolumeRoutes>();
}
