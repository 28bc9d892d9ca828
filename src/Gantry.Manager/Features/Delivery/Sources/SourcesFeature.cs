using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Manager.Features.Delivery.Sources.Previews;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Delivery.Sources;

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
