using System.IO.Pipelines;
using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>Copies a new binary to workers.</summary>
internal sealed class NodeUpgradeClient(NodeClient nodeClient, TimeProvider time)
{
    private const int BlockBytes = 128 * 1024;

    /// <summary>A client that was suspended must not keep others from uploading.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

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
            while (await ReadAsync(binary, block, ct) is > 0 and var count)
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

    private async Task<int> ReadAsync(Stream binary, byte[] block, CancellationToken ct)
    {
        try
        {
            return await TimeoutRunner.RunAsync(
                ReadTimeout,
                time,
                token => binary.ReadAsync(block, token).AsTask(),
                ct
            );
        }
        catch (TimeoutException ex)
        {
            throw new IOException("The client has sent nothing for a minute.", ex);
        }
    }

    private async Task<NodeUpgradeResult> SendAsync(Node node, PipeReader binary, CancellationToken ct)
    {
        try
        {
            await using var worker = await nodeClient.OpenTransferAsync(node.Id, new NodeCommand.ReceiveBinary(), ct);
            return await worker.SendAsync<NodeUpgradeResult>(binary.CopyToAsync, ct);
        }
        catch (NodeOperationException ex) when (!ex.IsTransient)
        {
            return new(ex.Reason);
        }
        catch (Exception ex) when (ex is NodeOperationException or WorkerConnectionException or IOException)
        {
            return new($"The binary was not copied: {ex.Message} Retry when the node is ready.");
        }
        finally
        {
            // The pipe now discards the rest: the client reads the results only after it has sent everything.
            await binary.CompleteAsync();
        }
    }
}
