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
    /// <returns>The result of each node.</returns>
    public async Task<NodeUpgradeResult[]> SendAsync(IEnumerable<Node> nodes, Stream binary, CancellationToken ct)
    {
        var workers = new List<Stream>();
        try
        {
            foreach (var node in nodes)
                workers.Add(await OpenAsync(node, WorkerStreamType.ReceiveBinary, new NodeUpgradeRequest(), ct));
            var writers = workers.ConvertAll(worker => new ChunkedStreamWriter(worker));
            var block = new byte[BlockBytes];
            while (await binary.ReadAsync(block, ct) is > 0 and var count)
                await Task.WhenAll(writers.Select(writer => writer.WriteAsync(block, 0, count, ct)));
            await Task.WhenAll(writers.Select(writer => writer.EndAsync(ct)));
            return await Task.WhenAll(workers.Select(worker => worker.ReadMessageAsync<NodeUpgradeResult>(ct)));
        }
        finally
        {
            foreach (var worker in workers)
                await worker.DisposeAsync();
        }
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

    private Task<Stream> OpenAsync(
        Node node,
        WorkerStreamType kind,
        NodeUpgradeRequest request,
        CancellationToken ct
    ) => streams.OpenAsync(node.Id, id => new WorkerStreamRequest(id, kind) { Upgrade = request }, ct);
}
