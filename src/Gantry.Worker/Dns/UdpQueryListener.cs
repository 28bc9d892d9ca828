using System.Net;
using System.Net.Sockets;

namespace Gantry.Worker.Dns;

/// <summary>
/// Reads one UDP socket until cancelled. Local names are answered in order, and forwarded queries wait in the
/// background. The listener uses a dedicated thread, because the thread pool wakes two threads for each packet, which
/// costs more than answering it.
/// </summary>
internal sealed class UdpQueryListener(
    Socket socket,
    DnsQueryHandler resolver,
    PendingUpstreamQueries forwards,
    DnsCounters counters
)
{
    public Task RunAsync(CancellationToken ct) =>
        Task.Factory.StartNew(
            () => Run(ct),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private void Run(CancellationToken ct)
    {
        using var batch = new UdpBatch();
        using var wake = ct.Register(StopWaiting);
        while (true)
        {
            var count = batch.Receive(socket);
            ct.ThrowIfCancellationRequested();
            for (var i = 0; i < count; i++)
                HandleQuery(batch, i, ct);
            batch.Send(socket, count);
        }
    }

    private void StopWaiting()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Receive);
        }
        catch (SocketException)
        {
            // Linux reports that the socket is not connected, but still wakes the reader.
        }
    }

    private void HandleQuery(UdpBatch batch, int index, CancellationToken ct)
    {
        var query = batch.GetQuery(index);
        var client = batch.GetClient(index);
        if (
            resolver.MustForward(
                query,
                client.Address,
                overTcp: false,
                batch.GetReplyBuffer(index),
                out var question,
                out var length
            )
        )
            Forward(query.ToArray(), question, client, ct);
        else
            batch.SetReply(index, length);
    }

    private void Forward(byte[] packet, DnsQuery query, IPEndPoint client, CancellationToken ct)
    {
        var isTaken = forwards.TryRun(client.Address, async () =>
        {
            try
            {
                var reply = new byte[DnsReplyWriter.MaxUdpPayload];
                if (
                    await resolver.ForwardAsync(packet, query, client.Address, overTcp: false, reply, ct)
                    is > 0
                        and var length
                )
                    Send(reply.AsSpan(0, length), client);
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested) { }
            catch (ObjectDisposedException)
            {
                // The socket was closed while the upstream was queried; its network is gone.
            }
        });
        if (!isTaken)
            counters.CountDropped();
    }

    private void Send(ReadOnlySpan<byte> reply, IPEndPoint client)
    {
        try
        {
            socket.SendTo(reply, SocketFlags.None, client);
        }
        catch (SocketException)
        {
            // The client is unreachable (container or bridge removed). This must not affect other clients.
        }
    }
}
