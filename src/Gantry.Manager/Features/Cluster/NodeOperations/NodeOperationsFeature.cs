using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Registers the queue of node operations, and the reboot. Other features add an <see cref="INodeOperationHandler"/>.</summary>
internal static class NodeOperationsFeature
{
    public static IServiceCollection AddNodeOperations(this IServiceCollection services) =>
        services
            .AddSingleton<INodeOperationHandler, RebootHandler>()
            .AddSingleton<LeaderLoop, NodeOperationLoop>()
            .AddSingleton<IApiRoutes, NodeOperationRoutes>();
}
