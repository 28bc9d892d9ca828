using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Telemetry;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class TelemetryFeature
{
    public static IServiceCollection AddTelemetry(this IServiceCollection services) =>
        services.AddSingleton<IApiRoutes, ResourceUsageRoutes>();
}
