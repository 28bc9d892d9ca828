using System.Net.WebSockets;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Streams;

/// <summary>Passes what a client sends on to a worker, while the worker's answers go back.</summary>
internal static class ClientUploadRelay
{
    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(5);

    /// <param name="answerAsync">Passes on the answers, up to the last one. Cancelled when the client leaves without it.</param>
    public static async Task PassAsync(Stream client, Stream worker, Func<CancellationToken, Task> answerAsync, TimeProvider time, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var sending = client.CopyToAsync(worker, ending.Token);
        var answering = answerAsync(ending.Token);

        // When one of them ends, the other does so soon: a client closes after the last answer, and a worker that takes no more says
        // why. Cancelling the read at once would abort the connection, and with it the answer.
        await Task.WhenAny(sending, answering);
        await Task.WhenAny(Task.WhenAll(sending, answering), Task.Delay(EndsWithin, time, ct));
        await ending.CancelAsync();
        await Task.WhenAll(sending, answering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (answering.IsFaulted)
            await answering;
    }
}

/// <summary>Passes an image from a client to a node; other nodes get it from there when they need it.</summary>
internal sealed class ImageUploadRelay(ControlApiDependencies api)
{
    private static readonly TimeSpan ListedWithin = TimeSpan.FromSeconds(5);

    public async Task RunAsync(HttpContext http, CancellationToken ct)
    {
        if (!http.WebSockets.IsWebSocketRequest || !http.WebSockets.WebSocketRequestedProtocols.Contains(ImageOffer.Protocol))
            throw ApiProblemFactory.InvalidRequest($"Images are sent over a WebSocket with sub-protocol {ImageOffer.Protocol}: use 'gantry image push'.");
        var asked = http.QueryText("name");
        var unnamed = asked is null ? null : http.Caller.RefuseImageName(asked);
        var name = unnamed is null ? asked : null;
        var node = http.QueryText("node") is { } wanted ? api.Store.Current.NodeNamed(wanted) : Choose(api.Store.Current, http.QueryText("id"));
        await using var worker = await api.Streams.OpenAsync(node.Id, id => new WorkerStreamRequest(id, WorkerStreamType.ReceiveImage) { Image = name }, ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(ImageOffer.Protocol);
        await using var client = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        await ClientUploadRelay.PassAsync(client, worker, async clientLeft =>
        {
            await client.WriteMessageAsync(await worker.ReadMessageAsync<ImageOfferResponse>(clientLeft), ct);
            var receipt = await worker.ReadMessageAsync<ImageTransferResult>(clientLeft);
            if (receipt.Problem is null)
                await UntilListedAsync(node.Id, name ?? receipt.Id, receipt.Id, ct);
            await client.WriteMessageAsync(receipt with { Node = node.Name, Warning = unnamed }, ct);
        }, api.Time, ct);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
    }

    /// <returns>A node that has the image already, or else the one with the most free disk space.</returns>
    private static Node Choose(Snapshot state, string? id) =>
        state.Nodes
            .Where(n => n.State == NodeState.Ready)
            .OrderByDescending(n => id is not null && state.ImagesOn(n.Id)?.Find(id) is not null)
            .ThenBy(n => n.IsDiskFull || n.Availability != NodeAvailability.Active)
            .ThenByDescending(n => n.Facts.DiskBytes - n.Usage.DiskUsedBytes)
            .FirstOrDefault()
        ?? throw ApiProblemFactory.Refused("No node is ready to receive the image. Run 'gantry node ls' to see why.");

    // Other nodes find it only then, and a deploy may follow at once.
    private async Task UntilListedAsync(NodeId node, string image, string id, CancellationToken ct)
    {
        using var patience = new CancellationTokenSource(ListedWithin, api.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, patience.Token);
        while (api.Store.Current is var state && state.ImagesOn(node)?.Find(image)?.Id != id && !patience.IsCancellationRequested)
            await api.Store.ChangedAsync(state.Revision, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}

/// <summary>Passes the content of a volume between a client and the node that holds it.</summary>
internal sealed class VolumeBackupRelay(ControlApiDependencies api)
{
    public async Task BackUpAsync(HttpContext http, CancellationToken ct)
    {
        var volume = http.RouteText("volume");
        ApiProblemFactory.ThrowIf(http.Caller.RefuseUse(StackHostPrivilegeDetector.OfVolume(api.Store.Current, volume)));
        var (node, isPaused) = (VolumeLocator.ToRead(api.Store.Current, volume, http.QueryText("node")), http.QueryFlag("pause"));
        await using var worker = await api.Streams.OpenAsync(node.Id, id => new WorkerStreamRequest(id, WorkerStreamType.SendVolume) { Volume = volume, IsPaused = isPaused, MustBePlain = MustBePlain(http, volume) }, ct);
        var receipt = await worker.ReadMessageAsync<VolumeOperationResult>(ct);
        if (receipt.Problem is { } problem)
            throw ApiProblemFactory.Refused($"Node {node.Name} cannot read volume {volume}: {problem}");
        if (isPaused && !receipt.IsPaused)
            throw ApiProblemFactory.Refused($"Node {node.Name} runs an older version of Gantry, which cannot pause containers. Upgrade Gantry on the node, or do not use --pause.");
        http.Response.ContentType = "application/x-tar";
        try
        {
            await new ChunkedStreamReader(worker).CopyToAsync(http.Response.Body, ct);
        }
        catch (WorkerConnectionException)
        {
            // Aborted, not ended: the client sees that its copy is incomplete.
            http.Abort();
        }
    }

    public async Task RestoreAsync(HttpContext http, CancellationToken ct)
    {
        var (volume, isForced, state) = (http.RouteText("volume"), http.QueryFlag("force"), api.Store.Current);
        ApiProblemFactory.ThrowIf(http.Caller.RefuseUse(StackHostPrivilegeDetector.OfVolume(state, volume).Concat(StackHostPrivilegeDetector.OfVolumeUsers(state, volume))));
        if (!http.WebSockets.IsWebSocketRequest || !http.WebSockets.WebSocketRequestedProtocols.Contains(VolumeOperationResult.Protocol))
            throw ApiProblemFactory.InvalidRequest($"Volumes are restored over a WebSocket with sub-protocol {VolumeOperationResult.Protocol}: use 'gantry volume restore'.");
        var node = VolumeLocator.ToWrite(api.Store.Current, volume, http.QueryText("node"));
        if (VolumeLocator.FindRestoreObstacle(api.Store.Current, volume, node, isForced) is { } used)
            throw ApiProblemFactory.Refused(used);
        var spec = VolumeLocator.GetSpecToRestore(api.Store.Current, volume, node);
        await using var worker = await api.Streams.OpenAsync(
            node.Id, id => new WorkerStreamRequest(id, WorkerStreamType.ReceiveVolume) { Volume = volume, VolumeSpec = spec, IsForced = isForced, MustBePlain = MustBePlain(http, volume) }, ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(VolumeOperationResult.Protocol);
        await using var client = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        await ClientUploadRelay.PassAsync(client, worker, async clientLeft =>
        {
            var receipt = await worker.ReadMessageAsync<VolumeOperationResult>(clientLeft);
            if (receipt.Problem is null)
                await RecordAsync(volume, node, http.Caller.Actor, ct);
            await client.WriteMessageAsync(receipt with { Node = node.Name, IsStale = spec.StaleUpTo is not null }, ct);
        }, api.Time, ct);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
    }

    // The node may have a volume of this name that it has not reported yet.
    private bool MustBePlain(HttpContext http, string volume) => http.Caller.Access < AccessLevel.Operate && !StackHostPrivilegeDetector.OfVolume(api.Store.Current, volume).Any();

    private async Task RecordAsync(string volume, Node node, Actor actor, CancellationToken ct)
    {
        var restored = new ClusterEvent(api.Time.GetUtcNow(), EventType.VolumeRestored, $"{actor} restored volume {volume} on node {node.Name} from a backup.") { NodeId = node.Id, Actor = actor.Name, Address = actor.Address };
        await api.Store.UpdateAsync(tx => tx.AddEvent(restored), ct);

        // The user's next command may need the copy, which the node has reported as incomplete meanwhile.
        await api.Commands.VolumeCopies.WaitForRestoreAsync(volume, node.Id, ct);
    }
}
