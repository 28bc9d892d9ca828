using Gantry.Manager.Leadership;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Requests;

/// <summary>Registers the loops of this folder.</summary>
internal static class RequestsFeature
{
    public static IServiceCollection AddRequests(this IServiceCollection services) =>
        services.AddSingleton<LeaderLoop, RequestCheckLoop>().AddSingleton<LeaderLoop, FailingRequestLoop>();
}
