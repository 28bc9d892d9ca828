using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.Conditions;

/// <summary>Registers the reader and the route of this folder.</summary>
internal static class ConditionsFeature
{
    public static IServiceCollection AddConditions(this IServiceCollection services) =>
        services.AddSingleton<ConditionReader>().AddSingleton<IApiRoutes, ConditionRoutes>();
}
