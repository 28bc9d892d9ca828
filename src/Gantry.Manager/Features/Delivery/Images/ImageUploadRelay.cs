using System.Net.WebSockets;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Passes an image from a client to a node or to the cluster's registry. Nodes get it from there when they need it.</summary>
internal sealed class ImageUploadRelay(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    RegistryAddresses addresses,
    RegistryImageReceiver receiver
)
{
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(5);

    public Task RunAsync(HttpContext http, CancellationToken ct)
    {
        if (
            !http.WebSockets.IsWebSocketRequest
            || !http.WebSockets.WebSocketRequestedProtocols.Contains(ImageOffer.Protocol)
        )
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Images are sent over a WebSocket with sub-protocol {ImageOffer.Protocol}. Use 'gantry image push' or 'gantry up', with the version of Gantry that the cluster runs."
            );
        var name = http.GetQueryText("name") is { } text ? addresses.Normalize(text) : null;
        return name is not null && ClusterRegistry.Contains(name)
            ? ImportAsync(http, name, ct)
            : RelayAsync(http, name, ct);
    }

    private async Task ImportAsync(HttpContext http, string image, CancellationToken ct)
    {
        var (repository, tag) = ClusterRegistry.Parse(image);
        if (!ClusterRegistry.IsRepository(repository) || !ClusterRegistry.IsTag(tag))
            throw ApiProblemFactory.CreateInvalidRequest(
                $"'{image}' is not a valid name. Use a form such as {ClusterRegistry.Host}/shop/web:1.2."
            );
        if (http.GetQueryText("node") is not null)
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Image {image} is stored in the cluster's registry, so you cannot choose a node for it."
            );
        http.Caller.RequireAccess(repository, isChange: true);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(ImageOffer.Protocol);
        await using var client = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        var offer = await client.ReadMessageAsync<ImageOffer>(ct);

        // A deploy pins the image by its ID, and moves no tag.
        var result = await receiver.ReceiveAsync(
            client,
            repository,
            offer.Tags.Count > 0 ? tag : null,
            http.Caller.Actor,
            ct
        );
        await client.WriteMessageAsync(result, ct);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
    }

    private async Task RelayAsync(HttpContext http, string? requested, CancellationToken ct)
    {
        var unnamed = requested is null ? null : http.Caller.CheckImageName(requested);
        var name = unnamed is null ? requested : null;
        var isConfined = http.Caller.GetAccessLevel(stack: null) < AccessLevel.Write;
        var command = new NodeCommand.ReceiveImage(name, FindOwner(http), isConfined);
        await nodeClient.WaitForReadyNodeAsync(ct);
        var node = http.GetQueryText("node") is { } wanted
            ? store.Current.ResolveNode(wanted)
            : Choose(store.Current, isConfined ? null : http.GetQueryText("id"), command);
        await using var worker = await nodeClient.OpenTransferAsync(node.Id, command, ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(ImageOffer.Protocol);
        await worker.ForwardAsync(
            socket,
            async (client, clientLeft) =>
            {
                await ForwardRequestsAsync(worker, client, clientLeft, ct);
                var result = await worker.ReadMessageAsync<ImageTransferResult>(clientLeft);
                if (result.Problem is null)
                    await WaitUntilListedAsync(node.Id, name ?? result.Id, result.Id, ct);
                await client.WriteMessageAsync(result with { Node = node.Name, Warning = unnamed }, ct);
            },
            ct
        );
    }

    private static ImageOwner? FindOwner(HttpContext http)
    {
        if ((http.GetQueryText("stack") ?? http.Caller.Stack) is not { } stack)
            return null;
        return http.Caller.GetAccessLevel(stack) >= AccessLevel.Write
            ? new ImageOwner(stack, http.GetQueryText("service"))
            : throw ApiProblemFactory.CreateForbidden(
                $"{http.Caller.Name} has no permission to send images for stack {stack}, which needs the role deployer there."
            );
    }

    /// <summary>Passes on what the worker asks of the client, up to its result.</summary>
    private static async Task ForwardRequestsAsync(
        Stream worker,
        Stream client,
        CancellationToken clientLeft,
        CancellationToken ct
    )
    {
        var response = await worker.ReadMessageAsync<ImageOfferResponse>(clientLeft);
        await client.WriteMessageAsync(response, ct);
        var asksForMore = !response.IsKnown;
        while (asksForMore)
        {
            var request = await worker.ReadMessageAsync<LayerRequest>(clientLeft);
            await client.WriteMessageAsync(request, ct);
            if (request.HasHashes)
                await client.WriteFrameAsync(await worker.ReadFrameAsync(clientLeft), ct);
            asksForMore = request.DiffId is not null;
        }
    }

    /// <returns>The node to which the least must be sent, or else the one with the most free disk space.</returns>
    private static Node Choose(Snapshot state, string? id, NodeCommand.ReceiveImage command)
    {
        return state
            .Nodes.Where(n => n.State == NodeState.Ready)
            .OrderByDescending(n => id is not null && ListImages(n).Any(image => image.Is(id)))
            .ThenBy(n => n.IsDiskFull || n.Availability != NodeAvailability.Active)
            .ThenByDescending(n =>
                ListImages(n).Where(image => image.Tags.Any(command.IsEarlierVersion)).Max(image => image.CreatedAt)
            )
            .ThenByDescending(n => ListImages(n).Any(image => image.Tags.Any(command.IsOfStack)))
            .ThenByDescending(n => n.Facts.DiskBytes - n.Usage.DiskUsedBytes)
            .FirstOrDefault()
            ?? throw ApiProblemFactory.CreateRefused(
                "No node is ready to receive the image. Run 'gantry node ls' to see why."
            );

        IReadOnlyList<NodeImage> ListImages(Node node) => state.FindImageInventory(node.Id)?.Images ?? [];
    }

    // Other nodes can find the image only after it is listed, and a deploy may follow immediately.
    private Task<bool> WaitUntilListedAsync(NodeId node, string image, string id, CancellationToken ct) =>
        store.TryWaitUntilAsync(
            state => state.FindImageInventory(node)?.Find(image)?.ContentId == id,
            ListingTimeout,
            time,
            ct
        );
}
