using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Gantry.Ingress.Connections;

/// <summary>
/// A TCP connection to a task. The task may refuse an upload, and close the connection before all of it is sent.
/// <see cref="SocketsHttpHandler"/> reads the response only after the last write, so writes to a closed connection are
/// dropped. If there is no response, the read fails instead.
/// </summary>
internal sealed class TaskSocketStream : NetworkStream
{
    // struct tcp_info of linux/tcp.h, up to tcpi_bytes_received.
    private const int TcpInfoOption = 11;
    private const int TcpInfoBytes = 136;
    private const int RetransmitsOffset = 2;
    private const int ProbesOffset = 3;
    private const int LastAckMillisecondsOffset = 56;
    private const int BytesAckedOffset = 120;
    private const int BytesReceivedOffset = 128;

    /// <summary>How long the node of a task that has left its route may acknowledge nothing. A node is down by then.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan SilenceCheckInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenRegistration _retirement;
    private ITimer? _silenceCheck;
    private long _bytesWritten;
    private long _bytesRead;

    /// <param name="retired">Cancelled when the task leaves its route.</param>
    public TaskSocketStream(Socket socket, TimeProvider time, CancellationToken retired)
        : base(socket, ownsSocket: true) =>
        _retirement = retired.UnsafeRegister(
            _ => _silenceCheck = time.CreateTimer(_ => CloseIfSilent(), null, TimeSpan.Zero, SilenceCheckInterval),
            null
        );

    /// <summary>The bytes that have passed so far, including those of a write that failed.</summary>
    public StreamPosition Progress => new(_bytesWritten, Volatile.Read(ref _bytesRead));

    /// <summary>Whether writes are dropped, because the task has closed the connection.</summary>
    public bool IsClosedByTask { get; private set; }

    /// <summary>
    /// Whether the task closed the connection before it received anything that was written after this position. Call it
    /// when a read has found the end, or a write was dropped. The packet that closes a connection in order acknowledges all
    /// that has arrived. A reset proves nothing.
    /// </summary>
    public bool WasClosedBefore(StreamPosition position)
    {
        Span<byte> info = stackalloc byte[TcpInfoBytes];
        if (!TryReadTcpInfo(info))
            return false;

        // The kernel counts our packet that opened the connection as one byte, and so the task's that closes it.
        var acknowledged = MemoryMarshal.Read<long>(info[BytesAckedOffset..]) - 1;
        var received = MemoryMarshal.Read<long>(info[BytesReceivedOffset..]);
        return received > position.Read && acknowledged <= position.Written;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await base.ReadAsync(buffer, cancellationToken);
        Interlocked.Add(ref _bytesRead, count);
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (IsClosedByTask)
            return;
        try
        {
            _bytesWritten += buffer.Length;
            await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException ex)
            when (ex.InnerException
                    is SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown }
            )
        {
            IsClosedByTask = true;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _retirement.Dispose();
            _silenceCheck?.Dispose();
        }

        base.Dispose(disposing);
    }

    // Keep-alive pauses while data is unacknowledged, and the kernel repeats that data for a quarter of an hour.
    // TCP_USER_TIMEOUT would also end the upload to a task that is alive, but too busy to read.
    private void CloseIfSilent()
    {
        Span<byte> info = stackalloc byte[TcpInfoBytes];
        if (!TryReadTcpInfo(info))
            return;
        var awaitsAnswer = info[RetransmitsOffset] > 0 || info[ProbesOffset] > 1;
        var silence = TimeSpan.FromMilliseconds(MemoryMarshal.Read<uint>(info[LastAckMillisecondsOffset..]));

        // This aborts the connection. A shutdown would look like the end of the response.
        if (awaitsAnswer && silence >= SilenceTimeout)
            Socket.Close(timeout: 0);
    }

    private bool TryReadTcpInfo(Span<byte> info)
    {
        try
        {
            return Socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfoOption, info) == info.Length;
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }
}

/// <summary>How many bytes have been written to a stream, and read from it.</summary>
internal readonly record struct StreamPosition(long Written, long Read);
