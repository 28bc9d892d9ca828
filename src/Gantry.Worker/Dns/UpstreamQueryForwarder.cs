using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Gantry.Worker.Dns;

/// <summary>
/// Forwards queries that the node cannot answer to the host's resolvers, or to the container's own DNS servers.
/// </summary>
/// <param name="servers">Returns the resolvers to ask; called for every query.</param>
internal sealed class UpstreamQueryForwarder(Func<IReadOnlyList<IPEndPoint>> servers, TimeProvider time)
{
    // The engine's resolver inside the container waits 4 s (libnetwork's extIOTimeout) and the C library 5 s: three
    // such intervals leave time to reply with an error, which is better than no reply.
    private const int MaxAttempts = 3;
    private static readonly TimeSpan AttemptInterval = TimeSpan.FromSeconds(1.2);

    // Fits every path on the internet without fragmentation (DNS flag day 2020).
    private const int PayloadBytes = 1232;

    // Index of the last server that answered, so that a dead server costs its timeout only once.
    private int _preferred;

    /// <summary>The servers that are asked, in any order unless they are the container's own.</summary>
    public IReadOnlyList<IPEndPoint> SelectServers(IReadOnlyList<IPEndPoint> own) => own.Count > 0 ? own : servers();

    /// <param name="packet">The packet from which <paramref name="query"/> was parsed.</param>
    /// <param name="own">Servers to use instead of the host's resolvers; empty for none.</param>
    /// <returns>A validated reply with an arbitrary id, or null if no server gave one.</returns>
    public async Task<byte[]?> QueryAsync(
        ReadOnlyMemory<byte> packet,
        DnsQuery query,
        IReadOnlyList<IPEndPoint> own,
        CancellationToken ct
    )
    {
        // The container's own servers are asked in the order that the user chose; of the host's, any may answer.
        var (all, first) = (SelectServers(own), own.Count > 0 ? 0 : Volatile.Read(ref _preferred));
        using var timeout = new CancellationTokenSource(MaxAttempts * AttemptInterval, time);
        using var running = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);

        // An attempt stays open when the next one begins, because its server may only be slow.
        var open = new List<Task<(int Server, byte[]? Reply)>>();
        var (attempts, limit, result) = (0, all.Count > 0 ? MaxAttempts : 0, (byte[]?)null);
        while (attempts < limit || open.Count > 0)
        {
            if (attempts < limit)
                open.Add(AskAsync((first + attempts++) % all.Count));
            var ended = Task.WhenAny(open);
            if (
                attempts < limit
                && await Task.WhenAny(ended, Task.Delay(AttemptInterval, time, running.Token)) != ended
            )
                continue;
            open.Remove(await ended);
            if (await await ended is not (var server, { } reply))
                continue;

            // No server is asked again after an error.
            (result, limit) = (reply, Math.Min(limit, all.Count));
            if (!IsFinal(reply))
                continue;
            if (own.Count == 0)
                Volatile.Write(ref _preferred, server);
            break;
        }

        await running.CancelAsync();
        await Task.WhenAll(open);
        ct.ThrowIfCancellationRequested();
        return result;

        async Task<(int, byte[]?)> AskAsync(int server) =>
            (server, await TryQueryAsync(all[server], packet, query, running.Token));
    }

    private static async Task<byte[]?> TryQueryAsync(
        IPEndPoint server,
        ReadOnlyMemory<byte> packet,
        DnsQuery query,
        CancellationToken ct
    )
    {
        byte[]? reply = null;
        try
        {
            // A new socket and a random id for every query: 32 bits that an attacker has to guess (RFC 5452).
            var id = (ushort)RandomNumberGenerator.GetInt32(ushort.MaxValue + 1);
            var message = new byte[query.QuestionEnd + 16];
            var length = DnsReplyWriter.WriteUpstreamQuery(message, packet.Span, query, id, PayloadBytes);
            var question = message.AsMemory(0, length);
            reply = await QueryOverUdpAsync(server, question, query, ct);
            return IsTruncated(reply) ? await QueryOverTcpAsync(server, question, query, ct) : reply;
        }
        catch (Exception ex) when (ex is SocketException or IOException or OperationCanceledException)
        {
            return reply;
        }
    }

    private static async Task<byte[]> QueryOverUdpAsync(
        IPEndPoint server,
        ReadOnlyMemory<byte> question,
        DnsQuery query,
        CancellationToken ct
    )
    {
        // Connected, so that the kernel accepts only packets from this server.
        using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(server, ct);
        await socket.SendAsync(question, SocketFlags.None, ct);
        var buffer = new byte[DnsReplyWriter.MaxUdpPayload];
        while (true)
        {
            var length = await socket.ReceiveAsync(buffer, SocketFlags.None, ct);
            if (IsReplyTo(buffer.AsSpan(0, length), question.Span, query))
                return buffer[..length];
        }
    }

    private static async Task<byte[]?> QueryOverTcpAsync(
        IPEndPoint server,
        ReadOnlyMemory<byte> question,
        DnsQuery query,
        CancellationToken ct
    )
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, ct);
        await using var stream = new NetworkStream(socket);
        await TcpMessageFraming.WriteAsync(stream, question, ct);
        var reply = await TcpMessageFraming.ReadAsync(stream, ct);
        return reply is not null && IsReplyTo(reply, question.Span, query) ? reply : null;
    }

    // Same id, a reply, same question. Letter case may differ, because some servers return it in lower case.
    private static bool IsReplyTo(ReadOnlySpan<byte> reply, ReadOnlySpan<byte> question, in DnsQuery query)
    {
        if (reply.Length < query.QuestionEnd || !reply[..2].SequenceEqual(question[..2]))
            return false;
        if ((reply[2] & 0x80) == 0 || BinaryPrimitives.ReadUInt16BigEndian(reply[4..]) != 1)
            return false;
        return Ascii.EqualsIgnoreCase(
                reply[DnsQuery.HeaderBytes..query.QuestionEnd],
                question[DnsQuery.HeaderBytes..query.QuestionEnd]
            )
            || reply[DnsQuery.HeaderBytes..query.QuestionEnd]
                .SequenceEqual(question[DnsQuery.HeaderBytes..query.QuestionEnd]);
    }

    private static bool IsTruncated(byte[]? reply) => reply is not null && (reply[2] & 0x02) != 0;

    // SERVFAIL, NOTIMP and REFUSED indicate a problem with the server, so the next server may still resolve the name.
    private static bool IsFinal(byte[] reply) =>
        (ResponseCode)(reply[3] & 0x0F)
            is not (ResponseCode.ServerFailure or ResponseCode.NotImplemented or ResponseCode.Refused);
}
