using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.Status;

/// <summary>Registers the routes of this folder.</summary>
internal static class StatusFeature
{
    public static IServiceCollection AddStatus(this IServiceCollection services) =>
        services.AddSingleton<DomainChecker>().AddSingleton<IApiRoutes, StatusRoutes>();
}
