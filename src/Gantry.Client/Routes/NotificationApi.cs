using Gantry.Model.Api;
using Gantry.Model.Notifications;

namespace Gantry.Client.Routes;

/// <summary>The routes for notification channels and silences.</summary>
public static class NotificationApi
{
    public static ApiRoute<ListResponse<ChannelItem>> ListChannels => new(HttpMethod.Get, "/v1/notifications");
    public static ApiRoute<ChannelItem> GetChannel => new(HttpMethod.Get, "/v1/notifications/{channel}");
    public static ApiRoute<AddChannelRequest, ChannelItem> PutChannel =>
        new(HttpMethod.Put, "/v1/notifications/{channel}");
    public static ApiRoute<ChannelItem> RemoveChannel => new(HttpMethod.Delete, "/v1/notifications/{channel}");
    public static ApiRoute<ChannelItem> TestChannel => new(HttpMethod.Post, "/v1/notifications/{channel}/test");
    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/notifications/{channel}/progress");
    public static ApiRoute<ListResponse<AlertItem>> ListAlerts => new(HttpMethod.Get, "/v1/alerts");
    public static ApiRoute<ListResponse<Silence>> ListSilences => new(HttpMethod.Get, "/v1/silences");
    public static ApiRoute<SilenceRequest, Silence> PutSilence => new(HttpMethod.Put, "/v1/silences/{subject}");
    public static ApiRoute<Silence> RemoveSilence => new(HttpMethod.Delete, "/v1/silences/{subject}");
}
