using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>Registers the OCI distribution API of the cluster's registry.</summary>
internal static class DistributionFeature
{
    public static IServiceCollection AddDistribution(this IServiceCollection services) =>
        services
            .AddSingleton<UploadSessions>()
            .AddSingleton<BlobEndpoints>()
            .AddSingleton<ManifestEndpoints>()
            .AddSingleton<LeaderLoop, UploadExpiryLoop>()
            .AddSingleton<IApiRoutes, DistributionRoutes>();
}
