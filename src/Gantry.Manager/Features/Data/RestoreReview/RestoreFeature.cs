using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Registers the route and the loop of this folder.</summary>
internal static class RestoreFeature
{
    public static IServiceCollection AddRestore(this IServiceCollection services) =>
        services
            .AddSingleton<LeaderLoop, RestoreLoop>()
            .AddSingleton<LeaderLoop, DataRecoveryLoop>()
            .AddSingleton<IApiRoutes, RestoreRoutes>();
}
