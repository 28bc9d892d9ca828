using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>Registers the masking of responses for callers who cannot run commands in containers.</summary>
internal static class MaskingFeature
{
    public static IServiceCollection AddMasking(this IServiceCollection services) =>
        services.AddSingleton<StackValueCache>().AddSingleton<MaskingMiddleware>();
}
