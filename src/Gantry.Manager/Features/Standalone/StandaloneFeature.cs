using Gantry.Manager.Transport;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Api;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Standalone;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class StandaloneFeature
{
    public static IServiceCollection AddStandalone(this IServiceCollection services) =>
        services
            .AddOpenApiSchemas(StandaloneJsonContext.Default)
            .AddSingleton<IApiRoutes, StandaloneIngressRoutes>()
            .AddSingleton<IApiRoutes, StandaloneNetworkRoutes>()
            .AddSingleton<IApiRoutes, StandaloneTaskRoutes>()
            .AddSingleton<IApiRoutes, StandaloneVolumeRoutes>();
}
