using Gantry.Manager.Features.Cluster.Provisioning;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Data.S3;

/// <summary>Registers the handler of S3 stores. Their routes are those of all resources.</summary>
internal static class S3Feature
{
    public static IServiceCollection AddS3(this IServiceCollection services) =>
        services.AddResourceHandler<S3StoreHandler>();
}
