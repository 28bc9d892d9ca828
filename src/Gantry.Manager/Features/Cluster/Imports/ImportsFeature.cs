using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Registers the routes and the handlers of this folder.</summary>
internal static class ImportsFeature
{
    public static IServiceCollection AddImports(this IServiceCollection services) =>
        services
            .AddSingleton<ImportPlanReader>()
            .AddSingleton<ImportPreparer>()
            .AddSingleton<INodeOperationHandler, ImportHandler>()
            .AddSingleton<INodeOperationHandler, UndoImportHandler>()
            .AddSingleton<IApiRoutes, ImportRoutes>();
}
