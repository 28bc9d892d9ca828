using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gantry.Testing.Dns;
using Gantry.Worker.Dns;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Dns;

/// <summary>Tests that randomly corrupted packets get a valid reply or none, and never crash the server.</summary>
public sealed class DnsFuzzTests
{
    // ./dev test-long fuzz sets it to 200,000, for the compose files too.
    private static readonly int Count =
        5 * int.Parse(Environment.GetEnvironmentVariable("GANTRY_FUZZ") ?? "2000", CultureInfo.InvariantCulture);

    private static readonly byte[][] Seeds =
    [
        DnsPackets.Question("web"),
        DnsPackets.Question("tasks.web.shop.gantry.internal", RecordType.Aaaa, edns: 4096),
        DnsPackets.Question("_http._tcp.web", RecordType.Srv, edns: 1232),
        DnsPackets.Question("4.3.2.10.in-addr.arpa", RecordType.Ptr, edns: 512),
        DnsPackets.Question("example.com", edns: 1232),
        [
            0,
            1,
            1,
            0,
            0,
            1,
            0,
            1,
            0,
            0,
            0,
            1,
            1,
            97,
            0,
            0,
            1,
            0,
            1,
            0xC0,
            0x0C,
            0,
            1,
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            4,
            1,
            2,
            3,
            4,
        ],
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public void A_damaged_query_gets_a_correct_reply_or_none()
    {
        var random = new Random(20301);
        var table = NameTableTests.Shop();
        var view = table.FindView(IPAddress.Parse("10.1.0.9"));
        var reply = new byte[DnsReplyWriter.MaxUdpPayload];
        var queries = 0;
        for (var i = 0; i < Count; i++)
        {
            var packet = Damage(Seeds[i % Seeds.Length], 2, random);
            var result = DnsQuery.Read(packet, out var query);
            var decision = DnsAnswerPolicy.Decide(result, query, view, table);
            if (decision is DnsDecision.Forward)
                DnsReplyWriter.WriteUpstreamQuery(reply, packet, query, id: 1, payloadBytes: 1232);
            else if (decision is not DnsDecision.Drop)
                CheckReply(
                    reply.AsSpan(
                        0,
                        DnsReplyWriter.Write(
                            reply,
                            packet,
                            query,
                            decision,
                            DnsReplyWriter.GetSizeLimit(query, overTcp: false),
                            (uint)i
                        )
                    ),
                    query
                );
            queries += result == QueryParseResult.Query ? 1 : 0;
        }

        Assert.InRange(queries, Count / 20, Count * 19 / 20);
    }

    [Fact]
    public void A_damaged_upstream_reply_is_forwarded_or_dropped()
    {
        var random = new Random(20302);
        var question = DnsPackets.Question("example.com");
        var query = DnsPackets.Read(question);
        var whole = DnsPackets.Answer(question, IPAddress.Loopback, times: 3);
        var buffer = new byte[DnsReplyWriter.MaxUdpPayload];
        var retained = 0;
        for (var i = 0; i < Count; i++)
        {
            var reply = Damage(whole, query.QuestionEnd, random);
            reply[2 + random.Next(10)] ^= (byte)(random.Next(4) == 0 ? random.Next(256) : 0);
            if (CachedReply.FromPacket(reply, query, 0) is not { } cached)
                continue;
            retained++;
            if (cached.CopyWithAge(TimeSpan.FromSeconds(random.Next(100))) is { } later)
                DnsReplyWriter.WriteForwarded(buffer, later, question, query, DnsQuery.MinPayload);
        }

        Assert.InRange(retained, Count / 20, Count * 19 / 20);
    }

    [Fact]
    public async Task The_server_keeps_answering_while_it_receives_damaged_packets()
    {
        const int atOnce = 50;

        var random = new Random(20303);
        await using var upstream = new FakeUpstream(
            (question, _) => [Damage(DnsPackets.Answer(question, IPAddress.Loopback), 2, random)]
        );
        using var server = new DnsServer(
            new DnsSettings(new IPEndPoint(IPAddress.Loopback, 0), "/dev/null"),
            () => [upstream.EndPoint],
            TimeProvider.System,
            new Random(4),
            NullLogger<DnsServer>.Instance
        );
        server.Names = NameTableTests.Shop();
        await server.StartAsync(Ct);
        while (server.Bound.Count == 0)
            await Task.Yield();

        using var noise = ConnectedTo(server.Bound[0]);
        using var client = ConnectedTo(server.Bound[0]);
        var buffer = new byte[DnsReplyWriter.MaxUdpPayload];
        for (var sent = 0; sent < Count; sent += atOnce)
        {
            for (var i = 0; i < atOnce; i++)
                await noise.SendAsync(Damage(Seeds[i % Seeds.Length], 2, random), SocketFlags.None, Ct);
            await client.SendAsync(DnsPackets.Question("web.shop"), SocketFlags.None, Ct);
            var length = await client.ReceiveAsync(buffer, SocketFlags.None, Ct);
            Assert.Equal(2, DnsPackets.ReadReply(buffer.AsSpan(0, length)).Answers.Count);
        }

        await server.StopAsync(Ct);
    }

    private static void CheckReply(ReadOnlySpan<byte> reply, in DnsQuery query)
    {
        Assert.InRange(reply.Length, DnsQuery.HeaderBytes, DnsReplyWriter.GetSizeLimit(query, overTcp: false));
        if (query.QuestionEnd > DnsQuery.HeaderBytes)
            Assert.Equal(query.Id, DnsPackets.ReadReply(reply).Id);
    }

    private static Socket ConnectedTo(IPEndPoint server)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Connect(server);
        return socket;
    }

    /// <param name="from">Bytes before this offset are left unchanged.</param>
    private static byte[] Damage(byte[] seed, int from, Random random)
    {
        var packet = random.Next(8) == 0 ? [.. seed, .. Noise(random, 600)] : (byte[])seed.Clone();
        for (var changes = random.Next(4); changes > 0; changes--)
            packet[random.Next(from, packet.Length)] = (byte)random.Next(256);
        return random.Next(4) == 0 ? packet[..random.Next(from, packet.Length + 1)] : packet;
    }

    private static byte[] Noise(Random random, int atMost)
    {
        var noise = new byte[random.Next(atMost)];
        random.NextBytes(noise);
        return noise;
    }
}
