using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class ProjectFilesFeature
{
    public static IServiceCollection AddProjectFiles(this IServiceCollection services) =>
        services
            .AddSingleton<ProjectFileStore>()
            .AddSingleton<LeaderLoop, ProjectTreeExpiryLoop>()
            .AddSingleton<IApiRoutes, ProjectFileRoutes>();
}
