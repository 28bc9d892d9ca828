using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Networks;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class NetworksFeature
{
    public static IServiceCollection AddNetworks(this IServiceCollection services) =>
        services.AddSingleton<NodeConnectivityCollector>().AddSingleton<IApiRoutes, NetworkRoutes>();
}
