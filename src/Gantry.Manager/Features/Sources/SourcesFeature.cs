using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Features.Sources.Builds;
using Gantry.Manager.Features.Sources.Previews;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Sources;

/// <summary>Registers the operations, routes and loops of this folder.</summary>
internal static class SourcesFeature
{
    public static IServiceCollection AddSources(this IServiceCollection services) =>
        services
            .AddSingleton<QueuedCheckouts>()
            .AddSingleton<CommitReader>()
            .AddSingleton<CommitDeployer>()
            .AddSingleton<BuildSecretReader>()
            .AddSingleton<CommitImageBuilder>()
            .AddSingleton<INodeOperationHandler, BuildHandler>()
            .AddSingleton<PreviewSetup>()
            .AddSingleton<LeaderLoop, SourceCleanupLoop>()
            .AddSingleton<SourceOperations>()
            .AddSingleton<SourcePoller>()
            .AddSingleton<SourcePollLoop>()
            .AddSingleton<LeaderLoop>(provider => provider.GetRequiredService<SourcePollLoop>())
            .AddSingleton<LeaderLoop, ImageUpdateLoop>()
            .AddSingleton<LeaderLoop, CommitStatusLoop>()
            .AddSingleton<IApiRoutes, SourceRoutes>();
}
