using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Gantry.Http;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Accepts connections on sockets that other processes use too. Kestrel's own listener may shut a socket down when it
/// closes it during an accept, and then no process could use it any more.
/// </summary>
internal sealed class InheritedSocketListenerFactory(
    IMemoryPoolFactory<byte> pools,
    ILoggerFactory logs,
    TimeProvider time
) : IConnectionListenerFactory, IConnectionListenerFactorySelector, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long a stopping server waits for the next request on its open connections. Kestrel then closes those without
    /// one, and clients do not retry if that was a new connection.
    /// </summary>
    private static readonly TimeSpan RequestGracePeriod = TimeSpan.FromSeconds(5);

    private readonly SocketConnectionContextFactory _connections = new(
        CreateOptions(pools),
        logs.CreateLogger<InheritedSocketListenerFactory>()
    );

    public bool CanBind(EndPoint endpoint) =>
        endpoint is FileHandleEndPoint || endpoint == CleartextHttp2Middleware.Unbound;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (endpoint is not FileHandleEndPoint inherited)
            return ValueTask.FromResult<IConnectionListener>(new EmptyListener(endpoint));
        var socket = new Socket(new SafeSocketHandle((nint)inherited.FileHandle, ownsHandle: true));
        return ValueTask.FromResult<IConnectionListener>(new Listener(socket, endpoint, _connections, time));
    }

    public void Dispose() => _connections.Dispose();

    private static SocketConnectionFactoryOptions CreateOptions(IMemoryPoolFactory<byte> pools)
    {
        // The default pool keeps only a few buffers, so those of closed connections pile up as garbage. Kestrel's own pool
        // has no public setter (findings/kestrel-connection-factory-skips-memory-pool.sh).
        var options = new SocketConnectionFactoryOptions { MaxReadBufferSize = ConnectionBudget.MaxReadAheadBytes };
        SetMemoryPoolFactory(options, pools);
        return options;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_MemoryPoolFactory")]
    private static extern void SetMemoryPoolFactory(
        SocketConnectionFactoryOptions options,
        IMemoryPoolFactory<byte> pools
    );

    private sealed class EmptyListener(EndPoint endpoint) : IConnectionListener
    {
        public EndPoint EndPoint => endpoint;

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask DisposeAsync() => default;
    }

    private sealed class Listener(
        Socket socket,
        EndPoint endpoint,
        SocketConnectionContextFactory connections,
        TimeProvider time
    ) : IConnectionListener
    {
        private readonly CancellationTokenSource _unbound = new();
        private readonly TaskCompletionSource _isIdle = new(TaskCreationOptions.RunContinuationsAsynchronously);

        private int _openConnections;

        public EndPoint EndPoint => endpoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (!_unbound.IsCancellationRequested)
            {
                try
                {
                    var accepted = await socket.AcceptAsync(_unbound.Token);
                    accepted.NoDelay = true;
                    var connection = connections.Create(accepted);
                    Interlocked.Increment(ref _openConnections);
                    connection.ConnectionClosed.Register(() => Interlocked.Decrement(ref _openConnections));
                    return connection;
                }
                catch (OperationCanceledException)
                {
                    break;
                }
                catch (SocketException ex) when (ex.SocketErrorCode == SocketError.TooManyOpenSockets)
                {
                    // Clients wait in the kernel's queue until others have left.
                    await Task.Delay(RetryDelay, time, _unbound.Token)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                catch (SocketException)
                {
                    // The client disconnected before the connection was accepted.
                }
            }

            _isIdle.TrySetResult();
            return null;
        }

        /// <summary>
        /// Connections may stay open for minutes, but a replacement supervisor needs the address immediately.
        /// </summary>
        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await _unbound.CancelAsync();
            await _isIdle.Task.WaitAsync(cancellationToken);
            socket.Dispose();

            var start = time.GetTimestamp();
            while (Volatile.Read(ref _openConnections) > 0 && time.GetElapsedTime(start) < RequestGracePeriod)
                await Task.Delay(RetryDelay, time, cancellationToken);
        }

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            _unbound.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
