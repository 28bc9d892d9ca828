using System.Collections.Concurrent;
using System.Threading.Channels;
using Gantry.Model.Ids;
using Gantry.Model.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>The open connection of one worker: the assignments sent, pending stream requests, and when it ends.</summary>
internal sealed class WorkerConnection : IDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly Channel<WorkerStreamRequest> _requests = Channel.CreateBounded<WorkerStreamRequest>(64);
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite });

    public WorkerConnection(AssignmentUpdateBuilder feed) => (Feed, Ended) = (feed, _ended.Token);

    public AssignmentUpdateBuilder Feed { get; }

    /// <summary>Cancelled when the connection has ended: a newer connection of the same node replaced it, or its reader is gone.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Signals that there may be something to send.</summary>
    public void Wake() => _wake.Writer.TryWrite(true);

    /// <summary>Signals that another node may have applied what this one waits for.</summary>
    public void WakeIfAnnouncing()
    {
        if (Feed.IsAnnouncing)
            Wake();
    }

    /// <summary>Waits until it is woken, or until postponed DNS updates may be sent.</summary>
    public async Task WaitAsync(CancellationToken ct)
    {
        if (Feed.NamesDue is { } due)
            await Task.WhenAny(_wake.Reader.WaitToReadAsync(ct).AsTask(), due);
        else
            await _wake.Reader.WaitToReadAsync(ct);
        _wake.Reader.TryRead(out _);
    }

    /// <summary>Queues a stream request; waits while too many are pending.</summary>
    public async ValueTask RequestAsync(WorkerStreamRequest request, CancellationToken ct)
    {
        await _requests.Writer.WriteAsync(request, ct);
        Wake();
    }

    public WorkerStreamRequest? NextRequest() => _requests.Reader.TryRead(out var request) ? request : null;

    public void End()
    {
        try
        {
            _ended.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection ended at the same moment.
        }
    }

    public void Dispose() => _ended.Dispose();
}

/// <summary>
/// The worker process that represents a node, and other processes that connected with the same key: their data folder
/// is a copy.
/// </summary>
internal sealed class WorkerInstance(WorkerHello hello)
{
    /// <summary>
    /// Maximum number of recorded copies: there may be dozens of machines cloned from one image, and each restart is
    /// another process.
    /// </summary>
    private const int MostCopies = 16;

    private readonly HashSet<string> _copies = [];

    public string Address => hello.Address;

    /// <summary>Of the worker link, at most.</summary>
    public int Version => hello.MaxVersion;

    /// <summary>Whether this is certainly another process, not the same one reconnecting.</summary>
    public bool IsAnother(WorkerHello other) => other.Process != hello.Process && other.Process is not null && hello.Process is not null;

    /// <returns>False when it is already recorded, or when so many are that another one adds no information.</returns>
    public bool IsNewCopy(WorkerHello copy)
    {
        lock (_copies)
            return _copies.Count < MostCopies && _copies.Add(copy.Process ?? "");
    }
}

/// <summary>Streams that were requested and that the worker has not opened yet.</summary>
internal sealed class PendingWorkerStreams
{
    private readonly ConcurrentDictionary<string, PendingStream> _expected = new();

    /// <param name="node">The only node that may open it.</param>
    public Task<Stream> Expect(NodeId node, string id)
    {
        var opened = new TaskCompletionSource<Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected[id] = new PendingStream(node, opened);
        return opened.Task;
    }

    /// <summary>Removes a stream that nobody waits for any more.</summary>
    public void Forget(string id) => _expected.TryRemove(id, out _);

    /// <exception cref="WorkerConnectionException">The stream was not requested from this node, or is no longer expected.</exception>
    public void Attach(NodeId node, string id, Stream stream)
    {
        if (!_expected.TryGetValue(id, out var expected) || expected.Node != node || !expected.Opened.TrySetResult(stream))
            throw new WorkerConnectionException($"Unknown stream {id}.");
    }

    private sealed record PendingStream(NodeId Node, TaskCompletionSource<Stream> Opened);
}

/// <summary>
/// A stream to a worker that ends with the session in which it was opened: a machine that lost power never closes it,
/// and its reader would wait for ever.
/// </summary>
internal sealed class WorkerSessionStream(Stream stream, CancellationToken ended) : UnseekableStream
{
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ended);
        try
        {
            return await stream.ReadAsync(buffer, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return 0;
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        stream.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => stream.FlushAsync(cancellationToken);

    public override async ValueTask DisposeAsync()
    {
        await stream.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            stream.Dispose();
        base.Dispose(disposing);
    }
}
