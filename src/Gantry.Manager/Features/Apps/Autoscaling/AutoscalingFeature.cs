using Gantry.Manager.Leadership;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Autoscaling;

/// <summary>Registers the loop of this folder.</summary>
internal static class AutoscalingFeature
{
    public static IServiceCollection AddAutoscaling(this IServiceCollection services) =>
        services.AddSingleton<LeaderLoop, AutoscaleLoop>();
}
