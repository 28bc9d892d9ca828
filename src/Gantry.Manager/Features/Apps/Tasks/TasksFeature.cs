using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class TasksFeature
{
    public static IServiceCollection AddTasks(this IServiceCollection services) =>
        services
            .AddSingleton<ContainerAccess>()
            .AddSingleton<ExecBridge>()
            .AddSingleton<TaskLogResponseWriter>()
            .AddSingleton<ExplanationBuilder>()
            .AddSingleton<IApiRoutes, TunnelRoutes>()
            .AddSingleton<IApiRoutes, TaskRoutes>();
}
