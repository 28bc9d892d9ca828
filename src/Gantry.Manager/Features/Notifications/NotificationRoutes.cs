using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Notifications;

namespace Gantry.Manager.Features.Notifications;

/// <summary>The API routes for notification channels. Only administrators choose where the server sends requests.</summary>
internal sealed class NotificationRoutes(ChannelOperations channels) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(NotificationApi.ListChannels, "Returns the notification channels, with their open alerts.", _ =>
            CreateList()
        );
        routes.MapItem(NotificationApi.GetChannel, "Returns a notification channel, without its URL.", (http, state) =>
            (ChannelOperations.ToItem(ChannelOperations.Get(state, http.GetRouteText("channel"))), null)
        );
        routes.MapMutation(
            NotificationApi.PutChannel,
            new RouteMetadata(AccessLevel.Admin, "Adds or replaces a notification channel."),
            request => channels.AddAsync(ReadName(request), request.ReadBody(), request.Context, request.Aborted)
        );
        routes.MapMutation(
            NotificationApi.TestChannel,
            new RouteMetadata(AccessLevel.Admin, "Queues a test message for a channel."),
            async request => await channels.TestAsync(ReadName(request), request.Context, request.Aborted)
        );
        routes.MapMutation(
            NotificationApi.RemoveChannel,
            new RouteMetadata(AccessLevel.Admin, "Removes a notification channel."),
            async request => await channels.RemoveAsync(ReadName(request), request.Context, request.Aborted)
        );
    }

    private static string ReadName(MutatingApiRequest request)
    {
        request.RejectPrecondition("A notification channel");
        return request.Http.GetRouteText("channel");
    }

    private static WatchableList<ChannelItem> CreateList() =>
        new(
            state => state.GetAll<NotificationChannel>().Select(ChannelOperations.ToItem),
            item => item.Name,
            (state, name) =>
                state.FindByName<NotificationChannel>(name) is { } found ? ChannelOperations.ToItem(found) : null,
            (_, change) => change is ObjectChange.Of<NotificationChannel> { Latest: var channel } ? [channel.Name] : []
        );
}
