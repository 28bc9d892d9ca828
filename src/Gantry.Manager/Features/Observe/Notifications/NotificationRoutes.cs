using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Notifications;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>The API routes for notification channels. Only administrators choose where the server sends requests.</summary>
internal sealed class NotificationRoutes(StateStore store, ChannelOperations channels) : IApiRoutes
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
            PutAsync
        );
        routes.MapMutation(
            NotificationApi.TestChannel,
            new RouteMetadata(AccessLevel.Admin, "Queues a test message for a channel."),
            TestAsync
        );
        routes.MapRead(
            NotificationApi.GetProgress,
            "Returns whether the receiver of a channel has accepted its messages.",
            http => ReadProgress(ChannelOperations.Get(store.Current, http.GetRouteText("channel")))
        );
        routes.MapMutation(
            NotificationApi.RemoveChannel,
            new RouteMetadata(AccessLevel.Admin, "Removes a notification channel."),
            RemoveAsync
        );
    }

    private async Task<ChannelItem> PutAsync(MutatingApiRequest<AddChannelRequest> request)
    {
        var state = store.Current;
        var item = await channels.AddAsync(ReadName(request), request.ReadBody(), request.Context, request.Aborted);
        request.Announce(ChannelReviews.ForPut(state, item));
        return item;
    }

    private async Task<ChannelItem> TestAsync(MutatingApiRequest request)
    {
        var item = await channels.TestAsync(ReadName(request), request.Context, request.Aborted);
        request.Announce(ChangeReview.Harmless($"Channel {item.Name} sends a test message to {item.Host}."));
        request.ReportProgressAt(NotificationApi.GetProgress.Bind(item.Name));
        return item;
    }

    private async Task<ChannelItem> RemoveAsync(MutatingApiRequest request)
    {
        var state = store.Current;
        var item = await channels.RemoveAsync(ReadName(request), request.Context, request.Aborted);
        request.Announce(ChannelReviews.ForRemoval(state, item));
        return item;
    }

    private static ChangeProgress ReadProgress(NotificationChannel channel)
    {
        if (channel.Problem is { } problem)
            return new(ChangeProgressState.Failed, $"{channel.Host} has not accepted the message.")
            {
                Problems = [problem],
            };

        return channel.Queue.Count == 0
            ? new(ChangeProgressState.Succeeded, $"{channel.Host} has accepted the message.")
            : new(ChangeProgressState.Running, $"Sending to {channel.Host}.");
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
