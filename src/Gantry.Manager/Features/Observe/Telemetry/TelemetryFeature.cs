using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Registers the routes and the loop of this folder. The host registers the <see cref="TelemetryExporter"/>.</summary>
internal static class TelemetryFeature
{
    public static IServiceCollection AddTelemetry(this IServiceCollection services) =>
        services
            .AddSingleton<LeaderLoop, TelemetryLoop>()
            .AddSingleton<IApiRoutes, PrometheusRoutes>()
            .AddSingleton<IApiRoutes, ResourceUsageRoutes>();
}
