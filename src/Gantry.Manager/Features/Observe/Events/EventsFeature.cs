using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class EventsFeature
{
    public static IServiceCollection AddEvents(this IServiceCollection services) =>
        services
            .AddSingleton<EventIntegrityVerifier>()
            .AddSingleton<LeaderLoop, EventSealer>()
            .AddSingleton<IApiRoutes, EventRoutes>();
}
