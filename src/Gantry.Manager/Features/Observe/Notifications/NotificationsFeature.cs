using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Registers the operations, routes and loops of this folder.</summary>
internal static class NotificationsFeature
{
    public static IServiceCollection AddNotifications(this IServiceCollection services) =>
        services
            .AddSingleton<AlertLoop>()
            .AddSingleton<AlertReader>()
            .AddSingleton<LeaderLoop>(provider => provider.GetRequiredService<AlertLoop>())
            .AddSingleton<LeaderLoop, DeliveryLoop>()
            .AddSingleton<IApiRoutes, NotificationRoutes>()
            .AddSingleton<IApiRoutes, SilenceRoutes>();
}
