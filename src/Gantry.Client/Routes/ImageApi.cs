using System.Net.WebSockets;
using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for images.</summary>
public static class ImageApi
{
    public static ApiRoute<ListResponse<ImageItem>> List => new(HttpMethod.Get, "/v1/images");
    public static ApiRoute<ImagePruneResponse> Prune => new(HttpMethod.Post, "/v1/images/prune");
    public static ApiRoute<ImageTagResolution> GetDigest => new(HttpMethod.Get, "/v1/images/digest");
    public static ApiRoute<WebSocket> Upload => new(HttpMethod.Get, "/v1/images/upload");
    public static ApiRoute<ImageSelection, ImageRemoval> Remove => new(HttpMethod.Post, "/v1/images/remove");
    public static ApiRoute<Stream> Export => new(HttpMethod.Get, "/v1/images/export");
}
