using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Images;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class ImagesFeature
{
    public static IServiceCollection AddImages(this IServiceCollection services) =>
        services.AddSingleton<ImageDigestLookup>().AddSingleton<IApiRoutes, ImageRoutes>();
}
