using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Networking;

/// <summary>
/// Answers published TCP ports on the node's IPv6 addresses. Packet rules cannot translate IPv6 to a container's IPv4
/// address, so each connection is passed on to the same port over IPv4, where the rules choose a replica. The container
/// sees the node as its client.
/// </summary>
internal sealed partial class Ipv6PortForwarder(ILogger log) : IAsyncDisposable
{
    private const int Backlog = 512;

    private readonly Dictionary<int, (Socket Socket, Task Accepting)> _listeners = [];
    private readonly ConcurrentDictionary<Task, bool> _open = [];
    private readonly CancellationTokenSource _endedCts = new();
    private readonly HashSet<int> _occupied = [];

    /// <summary>Our own listeners; they do not conflict with the published ports that they serve.</summary>
    public IEnumerable<IPEndPoint> Bound => _listeners.Keys.Select(port => new IPEndPoint(IPAddress.IPv6Any, port));

    /// <summary>
    /// Listens on exactly these ports. Open connections stay when a port is withdrawn. A port that another process has
    /// is tried again at the next call.
    /// </summary>
    public void Listen(IReadOnlySet<int> ports)
    {
        foreach (var port in _listeners.Keys.Except(ports).ToList())
        {
            _listeners.Remove(port, out var gone);
            gone.Socket.Dispose();
        }

        foreach (var port in ports.Except(_listeners.Keys).ToList())
        {
            if (TryBind(port) is { } socket)
                _listeners[port] = (socket, AcceptAsync(socket, port));
        }
    }

    public async ValueTask DisposeAsync()
    {
        var accepting = _listeners.Values.Select(l => l.Accepting).ToList();
        Listen(new HashSet<int>());
        await _endedCts.CancelAsync();
        await Task.WhenAll([.. accepting, .. _open.Keys]);
        _endedCts.Dispose();
    }

    private Socket? TryBind(int port)
    {
        var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = false };
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
            socket.Listen(Backlog);
            _occupied.Remove(port);
            return socket;
        }
        catch (SocketException ex)
        {
            socket.Dispose();
            if (_occupied.Add(port))
                LogOccupied(port, ex.Message);
            return null;
        }
    }

    private async Task AcceptAsync(Socket listener, int port)
    {
        try
        {
            while (true)
            {
                var client = await listener.AcceptAsync();
                foreach (var ended in _open.Keys.Where(task => task.IsCompleted))
                    _open.TryRemove(ended, out _);
                _open.TryAdd(ForwardAsync(client, port), true);
            }
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
        {
            // The port is no longer published.
        }
    }

    private async Task ForwardAsync(Socket client, int port)
    {
        using var service = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
        };
        try
        {
            client.NoDelay = true;

            // Neither side may hold the connection after the other has lost its power.
            client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            service.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            await service.ConnectAsync(IPAddress.Loopback, port, _endedCts.Token);

            // Create both streams first: a half-closed socket counts as disconnected and cannot be wrapped in a stream.
            await using var question = new NetworkStream(client);
            await using var answer = new NetworkStream(service);
            await Task.WhenAll(CopyAsync(question, answer), CopyAsync(answer, question));
            client.Dispose();
        }
        catch (Exception ex) when (ex is SocketException or IOException or OperationCanceledException)
        {
            // The client must not mistake a broken connection for the end of the response.
            client.Close(timeout: 0);
        }
    }

    /// <summary>
    /// Copies one direction to its end, and passes the end on: a client may close its half and wait for the answer.
    /// </summary>
    private async Task CopyAsync(NetworkStream from, NetworkStream to)
    {
        try
        {
            await from.CopyToAsync(to, _endedCts.Token);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch
        {
            // Ends the other direction too.
            from.Socket.Close(timeout: 0);
            to.Socket.Close(timeout: 0);
            throw;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Port {Port} is published on IPv4 only: cannot listen on IPv6: {Reason}")]
    private partial void LogOccupied(int port, string reason);
}
