using Gantry.Manager.BlobStorage;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class ImagesFeature
{
    public static IServiceCollection AddImages(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => new RegistryAddresses(
            [],
            provider.GetRequiredService<Func<IReadOnlyList<string>>>()
        ));
        return services
            .AddSingleton<BlobReplicas>()
            .AddSingleton<PushLeases>()
            .AddSingleton<RegistryImageReceiver>()
            .AddSingleton<NodeImageImporter>()
            .AddSingleton<ImageDigestLookup>()
            .AddSingleton<ImagePruner>()
            .AddSingleton<ImageUploadRelay>()
            .AddSingleton<PushManifestOperation>()
            .AddSingleton<RemoveManifestOperation>()
            .AddSingleton<IApiRoutes, BlobReplicationRoutes>()
            .AddSingleton<IApiRoutes, ImageRoutes>()
            .AddSingleton<IApiRoutes, RegistryImageRoutes>();
    }
}
