using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Gantry.Worker.Dns;

/// <summary>
/// Accepts connections on one TCP socket until cancelled, and answers the queries of each connection in turn.
/// </summary>
internal sealed class TcpQueryListener(Socket socket, DnsQueryHandler resolver, DnsCounters counters, TimeProvider time)
{
    private const int MaxConnections = 128;
    private const int MaxConnectionsPerClient = 16;

    // TCP is only for the rare reply that did not fit into UDP; a client that is silent this long is done (RFC 7766
    // 6.2.3).
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Task, IPAddress> _open = [];

    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            while (true)
                Admit(await socket.AcceptAsync(ct), ct);
        }
        finally
        {
            await Task.WhenAll(_open.Keys);
        }
    }

    private void Admit(Socket connection, CancellationToken ct)
    {
        foreach (var ended in _open.Keys.Where(task => task.IsCompleted))
            _open.TryRemove(ended, out _);

        var client = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        var ofClient = _open.Count(open => open.Value.Equals(client));
        if (!resolver.IsKnownClient(client))
        {
            counters.CountRefused();
            connection.Dispose();
        }
        else if (_open.Count >= MaxConnections || ofClient >= MaxConnectionsPerClient)
        {
            counters.CountDropped();
            connection.Dispose();
        }
        else
        {
            _open.TryAdd(HandleConnectionAsync(connection, client, ct), client);
        }
    }

    private async Task HandleConnectionAsync(Socket connection, IPAddress client, CancellationToken ct)
    {
        await using var stream = new NetworkStream(connection, ownsSocket: true);
        var reply = new byte[ushort.MaxValue];
        try
        {
            var isOpen = true;
            while (isOpen)
                isOpen = await HandleQueryAsync(stream, client, reply, ct);
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException)
        {
            // Idle for too long, reset by the client, or shutting down: nothing left to send.
        }
    }

    private async Task<bool> HandleQueryAsync(
        NetworkStream stream,
        IPAddress client,
        byte[] reply,
        CancellationToken ct
    )
    {
        using var idle = new CancellationTokenSource(IdleTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, idle.Token);
        if (await TcpMessageFraming.ReadAsync(stream, linkedCts.Token) is not { } packet)
            return false;
        if (resolver.MustForward(packet, client, overTcp: true, reply, out var query, out var length))
            length = await resolver.ForwardAsync(packet, query, client, overTcp: true, reply, linkedCts.Token);
        if (length == 0)
            return false;

        await TcpMessageFraming.WriteAsync(stream, reply.AsMemory(0, length), linkedCts.Token);
        return true;
    }
}
