using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>The routes by which followers keep their copies of the registry's blobs current.</summary>
internal sealed class BlobReplicationRoutes(StateStore store, BlobStore blobs, BlobReplicas replicas) : IApiRoutes
{
    private const string Path = "/v1/link/{node}/manager/blobs";

    public void Map(ApiRouteTable routes)
    {
        Map(HttpMethods.Post, Path, "Reports a follower's blobs, and returns what it is to copy.", SyncAsync);
        Map(HttpMethods.Get, $"{Path}/{{digest}}", "Returns a blob.", SendAsync);
        Map(HttpMethods.Put, $"{Path}/{{digest}}", "Gives the leader a blob that it lacks.", ReceiveAsync);

        void Map(
            string method,
            string path,
            string summary,
            Func<HttpContext, NodeId, CancellationToken, Task> serve
        ) =>
            routes.MapWorkerRoute(method, path, AccessLevel.Node, summary, (http, ct) =>
                http.Caller.Node is { } node && store.Current.FindMember(node) is not null
                    ? serve(http, node, ct)
                    : throw ApiProblemFactory.CreateForbidden("Only managers can copy the blobs of the registry.")
            );
    }

    private async Task SyncAsync(HttpContext http, NodeId follower, CancellationToken ct)
    {
        var inventory = await http.Request.ReadFromJsonAsync(JsonWithoutDefaults.GetTypeInfo<BlobInventory>(), ct)
            ?? throw ApiProblemFactory.CreateInvalidRequest("The inventory is missing.");
        var plan = await replicas.SyncAsync(follower, inventory, ct);
        await ApiRouteTable.WriteAsync(http, plan, JsonWithoutDefaults.GetTypeInfo<BlobSyncPlan>());
    }

    private async Task SendAsync(HttpContext http, NodeId follower, CancellationToken ct)
    {
        var digest = http.GetRouteText("digest");
        http.Response.ContentLength = blobs.FindSize(digest) ?? throw ApiProblemFactory.CreateNotFound("No such blob.");
        await using var file = blobs.OpenRead(digest);
        await file.CopyToAsync(http.Response.Body, ct);
    }

    private async Task ReceiveAsync(HttpContext http, NodeId follower, CancellationToken ct)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = null;
        try
        {
            await blobs.CopyAsync(http.GetRouteText("digest"), http.Request.Body, ct);
        }
        catch (RegistryException ex)
        {
            throw ApiProblemFactory.CreateRefused(ex.Message);
        }
    }
}
