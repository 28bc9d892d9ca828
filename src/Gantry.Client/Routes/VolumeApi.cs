using System.Net.WebSockets;
using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for volumes.</summary>
public static class VolumeApi
{
    public static ApiRoute<ListResponse<VolumeItem>> List => new(HttpMethod.Get, "/v1/volumes");
    public static ApiRoute<VolumeItem> Get => new(HttpMethod.Get, "/v1/volumes/{volume}");
    public static ApiRoute<CreateVolumeRequest, VolumeItem> Create => new(HttpMethod.Post, "/v1/volumes");
    public static ApiRoute<VolumeItem> Remove => new(HttpMethod.Delete, "/v1/volumes/{volume}");
    public static ApiRoute<VolumeDiskUsageResponse> GetDiskUsage => new(HttpMethod.Get, "/v1/volume-uses");
    public static ApiRoute<VolumeMoveRequest, VolumeItem> Move => new(HttpMethod.Post, "/v1/volumes/{volume}/move");
    public static ApiRoute<VolumeItem> CancelMove => new(HttpMethod.Delete, "/v1/volumes/{volume}/move");
    public static ApiRoute<VolumeUseRequest, VolumeItem> Use => new(HttpMethod.Post, "/v1/volumes/{volume}/use");
    public static ApiRoute<VolumeResetRequest, VolumeItem> Reset => new(HttpMethod.Post, "/v1/volumes/{volume}/reset");
    public static ApiRoute<VolumeFailoverRequest, RestorePlan> FailOver =>
        new(HttpMethod.Post, "/v1/volumes/{volume}/failover");
    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/volumes/{volume}/progress");
    public static ApiRoute<Stream> BackUp => new(HttpMethod.Get, "/v1/volumes/{volume}/archive");
    public static ApiRoute<WebSocket> Restore => new(HttpMethod.Get, "/v1/volumes/{volume}/restore");
}
