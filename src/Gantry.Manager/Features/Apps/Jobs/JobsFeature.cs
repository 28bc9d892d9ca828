using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Jobs;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class JobsFeature
{
    public static IServiceCollection AddJobs(this IServiceCollection services) =>
        services
            .AddSingleton<JobOperations>()
            .AddSingleton<OneOffCommandOperation>()
            .AddSingleton<IApiRoutes, JobRoutes>();
}
