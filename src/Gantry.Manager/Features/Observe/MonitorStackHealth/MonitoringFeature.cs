using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.MonitorStackHealth;

/// <summary>Registers the route of this folder. The monitor stack itself is an ordinary stack.</summary>
internal static class MonitoringFeature
{
    public static IServiceCollection AddMonitoring(this IServiceCollection services) =>
        services.AddSingleton<IApiRoutes, MonitorRoutes>();
}
