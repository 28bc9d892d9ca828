using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class ServicesFeature
{
    public static IServiceCollection AddServices(this IServiceCollection services) =>
        services
            .AddSingleton<RemoveServiceOperation>()
            .AddSingleton<RestartServiceOperation>()
            .AddSingleton<RollBackServiceOperation>()
            .AddSingleton<ScaleServiceOperation>()
            .AddSingleton<UpdateServiceOperation>()
            .AddSingleton<IApiRoutes, ServiceRoutes>();
}
