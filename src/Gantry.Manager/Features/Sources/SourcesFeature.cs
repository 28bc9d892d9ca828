using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Sources;

/// <summary>Registers the operations, routes and loops of this folder.</summary>
internal static class SourcesFeature
{
    public static IServiceCollection AddSources(this IServiceCollection services) =>
        services
            .AddSingleton<CommitDeployer>()
            .AddSingleton<SourceOperations>()
            .AddSingleton<SourcePoller>()
            .AddSingleton<SourcePollLoop>()
            .AddSingleton<LeaderLoop>(provider => provider.GetRequiredService<SourcePollLoop>())
            .AddSingleton<LeaderLoop, ImageUpdateLoop>()
            .AddSingleton<LeaderLoop, CommitStatusLoop>()
            .AddSingleton<IApiRoutes, SourceRoutes>();
}
