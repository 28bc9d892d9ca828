using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Notifications;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Notifications;

/// <summary>The API routes for notification channels. Only administrators choose where the server sends requests.</summary>
internal sealed class NotificationRoutes(ChannelOperations channels) : IApiRoutes
{
    private const string Path = "/v1/notifications/{channel}";

    public void Map(ApiRouteTable routes)
    {
        routes.MapList("/v1/notifications", "Returns the notification channels, with their open alerts.", _ =>
            CreateList()
        );
        routes.MapItem(
            Path,
            "Returns a notification channel, without its URL.",
            (http, state) =>
                (ChannelOperations.ToItem(ChannelOperations.Get(state, http.GetRouteText("channel"))), null),
            ApiJsonContext.Default.ChannelItem
        );
        Map(
            HttpMethods.Put,
            Path,
            "Adds or replaces a notification channel.",
            typeof(AddChannelRequest),
            (name, request) =>
                channels.AddAsync(
                    name,
                    request.Read(ApiJsonContext.Default.AddChannelRequest),
                    request.Actor,
                    request.IsDryRun,
                    request.Aborted
                )
        );
        Map(HttpMethods.Post, $"{Path}/test", "Queues a test message for a channel.", null, (name, request) =>
            channels.TestAsync(name, request.Actor, request.IsDryRun, request.Aborted).AsTask()
        );
        Map(HttpMethods.Delete, Path, "Removes a notification channel.", null, (name, request) =>
            channels.RemoveAsync(name, request.Actor, request.IsDryRun, request.Aborted).AsTask()
        );

        void Map(
            string method,
            string pattern,
            string summary,
            Type? body,
            Func<string, MutatingApiRequest, Task<ChannelItem>> change
        ) =>
            routes.MapMutation(
                method,
                pattern,
                new RouteMetadata(AccessLevel.Admin, summary) { Request = body, Response = typeof(ChannelItem) },
                async request =>
                {
                    request.RejectPrecondition("A notification channel");
                    var item = await change(request.Http.GetRouteText("channel"), request);
                    return ApiResponse.FromJson(item, ApiJsonContext.Default.ChannelItem);
                }
            );
    }

    private static WatchableList<ChannelItem> CreateList() =>
        new(
            state => state.GetAll<NotificationChannel>().Select(ChannelOperations.ToItem),
            item => item.Name,
            (state, name) =>
                state.FindByName<NotificationChannel>(name) is { } found ? ChannelOperations.ToItem(found) : null,
            (_, change) => change is ObjectChange.Of<NotificationChannel> { Latest: var channel } ? [channel.Name] : [],
            ApiJsonContext.Default.ListResponseChannelItem,
            ApiJsonContext.Default.WatchEventChannelItem
        );
}
