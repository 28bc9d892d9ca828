using System.Threading.Channels;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The open connection of one worker: the assignments sent, pending stream requests, and when it ends.
/// </summary>
internal sealed class WorkerConnection : IDisposable
{
    private readonly CancellationTokenSource _endedCts = new();
    private readonly Channel<string> _requests = Channel.CreateBounded<string>(64);
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite }
    );

    public WorkerConnection(AssignmentUpdateBuilder updateBuilder) => (Feed, Ended) = (updateBuilder, _endedCts.Token);

    public AssignmentUpdateBuilder Feed { get; }

    /// <summary>
    /// Cancelled when the connection has ended: a newer connection of the same node replaced it, its reader is gone,
    /// or the node is down.
    /// </summary>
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
    public async ValueTask EnqueueRequestAsync(string streamId, CancellationToken ct)
    {
        await _requests.Writer.WriteAsync(streamId, ct);
        Wake();
    }

    public string? DequeueRequest() => _requests.Reader.TryRead(out var streamId) ? streamId : null;

    public void End()
    {
        try
        {
            _endedCts.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection ended at the same moment.
        }
    }

    public void Dispose() => _endedCts.Dispose();
}
