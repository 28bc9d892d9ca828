using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gantry.Nodes.Platform;
using Gantry.Worker.Session.Https;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>The sockets of one process. Kestrel, TLS and HTTP run on top of them as they do on TCP.</summary>
internal sealed class SimulatedTransport(SimulatedSwitch network, string address, TimeProvider time)
    : INodeTransport,
        IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    /// <summary>Linux gives up after three unanswered ARP requests, one second apart.</summary>
    private static readonly TimeSpan UnreachableAfter = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<int, Listener> _listeners = [];
    private readonly ConcurrentQueue<SimulatedSocket> _sockets = [];
    private volatile string[] _refused = [];

    public string Address => address;

    public bool IsKilled { get; private set; }

    public ManagerDialer Dialer => new(time, ConnectAsync);

    public void AddListenerServices(IServiceCollection services) =>
        services.AddSingleton<IConnectionListenerFactory>(this);

    public bool IsFree(IPEndPoint endpoint) => !_listeners.ContainsKey(endpoint.Port);

    public bool CanBind(EndPoint endpoint) => endpoint is IPEndPoint;

    public bool CanReach(SimulatedTransport other) =>
        !IsKilled && !other.IsKilled && network.CanReach(address, other.Address);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var port = ((IPEndPoint)endpoint).Port;
        return new(_listeners[port] = new Listener(endpoint, () => _listeners.TryRemove(port, out _)));
    }

    /// <summary>Closes all sockets, and opens no more.</summary>
    public void Kill()
    {
        IsKilled = true;
        foreach (var socket in _sockets)
            socket.Kill();
    }

    /// <summary>Closes all sockets, and accepts no more from these addresses. etcd and the mesh are not affected.</summary>
    public void Refuse(params string[] clients)
    {
        _refused = clients;
        foreach (var socket in _sockets)
            socket.Kill();
    }

    public async ValueTask<Stream> ConnectAsync(DnsEndPoint target, CancellationToken ct)
    {
        if (!IsKilled && !network.CanReach(address, target.Host))
            await Task.Delay(UnreachableAfter, time, ct);
        if (!network.CanReach(address, target.Host) || !network.Transports.TryGetValue(target.Host, out var server))
            throw new SocketException((int)SocketError.HostUnreachable);
        if (
            !CanReach(server)
            || server._refused.Contains(address)
            || !server._listeners.TryGetValue(target.Port, out var listener)
        )
            throw new SocketException((int)SocketError.ConnectionRefused);

        var socket = new SimulatedSocket(network, address, target.Host);
        _sockets.Enqueue(socket);
        server._sockets.Enqueue(socket.Peer);
        var accepted = new Connection(socket.Peer)
        {
            LocalEndPoint = new IPEndPoint(IPAddress.Parse(target.Host), target.Port),
            RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), IPEndPoint.MaxPort),
        };
        if (!listener.Backlog.Writer.TryWrite(accepted))
            await accepted.DisposeAsync();
        return socket;
    }

    private sealed class Listener(EndPoint endpoint, Action onUnbound) : IConnectionListener
    {
        public EndPoint EndPoint => endpoint;

        public Channel<ConnectionContext> Backlog { get; } = Channel.CreateUnbounded<ConnectionContext>();

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            await Backlog.Reader.WaitToReadAsync(cancellationToken)
                ? await Backlog.Reader.ReadAsync(cancellationToken)
                : null;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            if (Backlog.Writer.TryComplete())
                onUnbound();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Connection : DefaultConnectionContext, IDuplexPipe, IMemoryPoolFeature
    {
        private readonly SimulatedSocket _socket;
        private readonly CancellationTokenSource _closed = new();
        private readonly Task _closing;

        public Connection(SimulatedSocket socket)
        {
            (_socket, Input, Output) = (socket, PipeReader.Create(socket), PipeWriter.Create(socket));
            (Transport, ConnectionClosed) = (this, _closed.Token);
            Features.Set<IMemoryPoolFeature>(this);
            _closing = socket.Ended.ContinueWith(_ => _closed.Cancel(), TaskScheduler.Default);
        }

        public MemoryPool<byte> MemoryPool => BlockMemoryPool.Instance;

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public override void Abort(ConnectionAbortedException abortReason) => _socket.Dispose();

        public override async ValueTask DisposeAsync()
        {
            await _socket.DisposeAsync();
            await _closing;
            _closed.Dispose();
            await base.DisposeAsync();
        }
    }
}
