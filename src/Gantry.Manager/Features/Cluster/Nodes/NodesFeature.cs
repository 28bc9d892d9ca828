using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class NodesFeature
{
    public static IServiceCollection AddNodes(this IServiceCollection services) =>
        services
            .AddSingleton<DeclareNodeLostOperation>()
            .AddSingleton<JoinNodeOperation>()
            .AddSingleton<JoinTokenOperations>()
            .AddSingleton<RemoveNodeOperation>()
            .AddSingleton<UpdateNodeSettingsOperation>()
            .AddSingleton<IApiRoutes, JoinTokenRoutes>()
            .AddSingleton<IApiRoutes, NodeRoutes>();
}
