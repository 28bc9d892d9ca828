using System.IO.Pipelines;
using Gantry.Manager.Operations;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Upgrades;

/// <summary>Sends the steps of an upgrade to workers.</summary>
internal sealed class NodeUpgradeClient(WorkerStreamOpener streams, TimeProvider time)
{
    private const int BlockBytes = 128 * 1024;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Copies a binary to all nodes at once, so that the manager need not store it.</summary>
    /// <returns>The result of each node. A lost connection is a problem of that node.</returns>
    public async Task<NodeUpgradeResult[]> SendAsync(IEnumerable<Node> nodes, Stream binary, CancellationToken ct)
    {
        var copies = nodes
            .Select(node => (Node: node, Pipe: new Pipe(new PipeOptions(minimumSegmentSize: BlockBytes))))
            .ToList();
        var results = Task.WhenAll(copies.Select(copy => SendAsync(copy.Node, copy.Pipe.Reader, ct)));
        try
        {
            var block = new byte[BlockBytes];
            while (await binary.ReadAsync(block, ct) is > 0 and var count)
                await Task.WhenAll(
                    copies.Select(copy => copy.Pipe.Writer.WriteAsync(block.AsMemory(0, count), ct).AsTask())
                );
        }
        catch (Exception ex)
        {
            copies.ForEach(copy => copy.Pipe.Writer.Complete(new IOException(ex.Message, ex)));
            throw;
        }

        copies.ForEach(copy => copy.Pipe.Writer.Complete());
        return await results;
    }

    /// <returns>Null if the node does not respond.</returns>
    public async Task<NodeUpgradeResult?> TryCallAsync(
        Node node,
        WorkerStreamType kind,
        NodeUpgradeRequest request,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(ResponseTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await using var worker = await OpenAsync(node, kind, request, linkedCts.Token);
            return await worker.ReadMessageAsync<NodeUpgradeResult>(linkedCts.Token);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException or OperationCanceledException)
        {
            ct.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task<NodeUpgradeResult> SendAsync(Node node, PipeReader binary, CancellationToken ct)
    {
        try
        {
            await using var worker = await OpenAsync(
                node,
                WorkerStreamType.ReceiveBinary,
                new NodeUpgradeRequest(),
                ct
            );
            var writer = new ChunkedStreamWriter(worker);
            await binary.CopyToAsync(writer, ct);
            await writer.EndAsync(ct);
            return await worker.ReadMessageAsync<NodeUpgradeResult>(ct);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException)
        {
            return new($"The binary was not copied: {ex.Message} Retry when the node is ready.");
        }
        finally
        {
            // The pipe now discards the rest: the client reads the results only after it has sent everything.
            await binary.CompleteAsync();
        }
    }

    private Task<Stream> OpenAsync(
        Node node,
        WorkerStreamType kind,
        NodeUpgradeRequest request,
        CancellationToken ct
    ) => streams.OpenAsync(node.Id, id => new WorkerStreamRequest(id, kind) { Upgrade = request }, ct);
}
