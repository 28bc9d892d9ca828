using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Operations;

/// <summary>Opens streams to workers on request: logs, exec, usage.</summary>
/// <param name="open">Throws <see cref="WorkerConnectionException"/> when the node's worker cannot be reached.</param>
internal sealed class WorkerStreamOpener(
    Func<NodeId, WorkerStreamRequest, CancellationToken, Task<Stream>> open,
    IdGenerator ids
)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <param name="createRequest">Creates the request from the stream's id.</param>
    /// <exception cref="WorkerConnectionException">The node's worker cannot be reached.</exception>
    public Task<Stream> OpenAsync(NodeId node, Func<string, WorkerStreamRequest> createRequest, CancellationToken ct) =>
        open(node, createRequest(ids.CreateTaskId().ToString()), ct);

    /// <summary>Like <see cref="OpenAsync"/>, for short responses that are read as one text.</summary>
    /// <param name="maxLength">Maximum length in bytes; the rest is cut off.</param>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(
        NodeId node,
        Func<string, WorkerStreamRequest> createRequest,
        int maxLength,
        CancellationToken ct
    )
    {
        await using var stream = await OpenAsync(node, createRequest, ct);
        var answer = new byte[maxLength];
        var length = await stream.ReadAtLeastAsync(answer, answer.Length, throwOnEndOfStream: false, ct);
        return answer.AsMemory(0, length);
    }

    /// <summary>
    /// Finds a node whose worker is connected. Waits briefly for one, because a server that has just started has none
    /// yet.
    /// </summary>
    /// <returns>Null when there is none.</returns>
    public static async Task<Node?> WaitForReachableNodeAsync(StateStore store, TimeProvider time, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(ConnectTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            while (true)
            {
                var state = store.Current;
                if (GetReachableNodes(state).FirstOrDefault() is { } node)
                    return node;
                await store.WaitForChangeAsync(state.Revision, linkedCts.Token);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Nodes whose worker is connected.</summary>
    public static IEnumerable<Node> GetReachableNodes(Snapshot state) =>
        state.Nodes.Where(n => n.State is NodeState.Ready);
}
