using System.Collections.Concurrent;
using Gantry.Host.Streams;
using Gantry.Model.Threading;
using Microsoft.AspNetCore.Connections;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>
/// One end of a TCP connection. While the link is down nothing arrives, not even the end of the connection; afterwards
/// everything does, as TCP would send it again. Its buffers have no limit.
/// </summary>
internal sealed class SimulatedSocket : UnseekableStream
{
    private readonly SimulatedSwitch _network;
    private readonly Func<bool> _isLinked;
    private readonly ConcurrentQueue<byte[]> _received = [];
    private readonly ChangeSignal _changed = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReadOnlyMemory<byte> _unread;
    private volatile bool _isClosed;

    /// <summary>Creates the client's end, whose <see cref="Peer"/> is the server's.</summary>
    public SimulatedSocket(SimulatedSwitch network, string client, string server)
        : this(network, () => network.CanReach(client, server), peer: null) { }

    private SimulatedSocket(SimulatedSwitch network, Func<bool> isLinked, SimulatedSocket? peer)
    {
        (_network, _isLinked) = (network, isLinked);
        Peer = peer ?? new SimulatedSocket(network, isLinked, this);
        network.Changed += Wake;
    }

    public SimulatedSocket Peer { get; }

    /// <summary>Completes when this end is closed, or learns that the other is.</summary>
    public Task Ended => _ended.Task;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var (changed, hasEnded) = (_changed.Next, Ended.IsCompleted);
            if (_isClosed)
                throw new ConnectionResetException("The socket is closed.");
            if (_unread.IsEmpty && _isLinked() && _received.TryDequeue(out var next))
                _unread = next;
            if (!_unread.IsEmpty || hasEnded)
                break;
            await changed.WaitAsync(cancellationToken);
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_isClosed && !buffer.IsEmpty)
        {
            Peer._received.Enqueue(buffer.ToArray());
            Peer.Wake();
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Closes the socket, and loses what it has sent over a link that is down.</summary>
    public void Kill()
    {
        if (!_isLinked())
            Peer._received.Clear();
        Dispose();
    }

    protected override void Dispose(bool disposing)
    {
        _isClosed = true;
        _network.Changed -= Wake;
        Wake();
        Peer.Wake();
        base.Dispose(disposing);
    }

    private void Wake()
    {
        if (_isClosed || (Peer._isClosed && _isLinked()))
            _ended.TrySetResult();
        _changed.Raise();
    }
}
