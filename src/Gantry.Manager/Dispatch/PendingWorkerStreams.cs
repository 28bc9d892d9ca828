using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Streams that were requested and that the worker has not opened yet.</summary>
internal sealed class PendingWorkerStreams
{
    private readonly ConcurrentDictionary<string, PendingStream> _expected = new();

    /// <param name="node">The only node that may open the stream.</param>
    public Task<Stream> Expect(NodeId node, string id)
    {
        var opened = new TaskCompletionSource<Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected[id] = new PendingStream(node, opened);
        return opened.Task;
    }

    /// <summary>Removes a stream that nobody waits for any more.</summary>
    public void Forget(string id) => _expected.TryRemove(id, out _);

    /// <exception cref="WorkerConnectionException">
    /// The stream was not requested from this node, or is no longer expected.
    /// </exception>
    public void Attach(NodeId node, string id, Stream stream)
    {
        if (
            !_expected.TryGetValue(id, out var expected)
            || expected.Node != node
            || !expected.Opened.TrySetResult(stream)
        )
            throw new WorkerConnectionException($"Unknown stream {id}.");
    }

    private sealed record PendingStream(NodeId Node, TaskCompletionSource<Stream> Opened);
}
