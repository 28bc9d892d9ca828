using System.Buffers.Binary;
using System.Net;
using Gantry.Testing;
using Gantry.Testing.Dns;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class UpstreamReplyCacheTests
{
    private readonly ManualTime _time = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_reply_is_cached_for_its_TTL_and_served_with_the_remaining_TTL()
    {
        await using var upstream = FakeUpstream.Knowing("192.0.2.1");
        var cache = CreateCache(upstream);

        await QueryAsync(cache, "example.com");
        _time.Advance(TimeSpan.FromSeconds(59));
        var known = await QueryAsync(cache, "Example.COM");
        var askedBefore = upstream.Asked;
        _time.Advance(TimeSpan.FromSeconds(1));
        await QueryAsync(cache, "example.com");

        Assert.Equal(["192.0.2.1"], DnsPackets.ReadReply(known).Answers);
        Assert.Equal(1u, BinaryPrimitives.ReadUInt32BigEndian(known.AsSpan(known.Length - 10)));
        Assert.Equal((1, 2), (askedBefore, upstream.Asked));
    }

    [Theory]
    [InlineData(3600, 10, 10)]
    [InlineData(5, 10, 5)]
    [InlineData(86400, 86400, 60)]
    [InlineData(null, null, 0)]
    public async Task A_missing_name_is_cached_for_the_zone_TTL_up_to_a_limit(int? ttl, int? minimum, int seconds)
    {
        await using var upstream = new FakeUpstream((question, _) => [Missing(question, ttl, minimum)]);
        var cache = CreateCache(upstream);

        await QueryAsync(cache, "example.com");
        _time.Advance(TimeSpan.FromSeconds(Math.Max(0, seconds - 1)));
        await QueryAsync(cache, "example.com");
        Assert.Equal(seconds == 0 ? 2 : 1, upstream.Asked);
        _time.Advance(TimeSpan.FromSeconds(1));
        await QueryAsync(cache, "example.com");
        Assert.Equal(seconds == 0 ? 3 : 2, upstream.Asked);
    }

    [Fact]
    public async Task A_failure_is_not_cached()
    {
        await using var upstream = new FakeUpstream(
            (question, _) =>
            {
                var reply = DnsPackets.Answer(question, IPAddress.Loopback);
                reply[3] |= (byte)ResponseCode.ServerFailure;
                return [reply];
            }
        );
        var cache = CreateCache(upstream);

        await QueryAsync(cache, "example.com");
        await QueryAsync(cache, "example.com");

        Assert.Equal(2, upstream.Asked);
    }

    [Fact]
    public async Task Identical_concurrent_queries_are_forwarded_once()
    {
        using var allAsked = new ManualResetEventSlim();
        await using var upstream = new FakeUpstream(
            (question, _) =>
            {
                allAsked.Wait(Ct);
                return [DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1"))];
            }
        );
        var cache = CreateCache(upstream);

        var requested = Enumerable.Range(0, 20).Select(_ => QueryAsync(cache, "example.com")).ToList();
        allAsked.Set();
        foreach (var reply in await Task.WhenAll(requested))
            Assert.Equal(["192.0.2.1"], DnsPackets.ReadReply(reply).Answers);

        Assert.Equal(1, upstream.Asked);
    }

    [Fact]
    public async Task When_the_first_client_cancels_a_waiting_client_sends_the_query()
    {
        using var left = new CancellationTokenSource();
        var isFirst = true;
        await using var upstream = new FakeUpstream(
            (question, _) =>
            {
                var replies = isFirst ? [] : new[] { DnsPackets.Answer(question, IPAddress.Parse("192.0.2.1")) };
                isFirst = false;
                return replies;
            }
        );
        var cache = CreateCache(upstream);

        var first = QueryAsync(cache, "example.com", ct: left.Token);
        var second = QueryAsync(cache, "example.com");
        while (upstream.Asked == 0)
            await Task.Yield();
        await left.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal(["192.0.2.1"], DnsPackets.ReadReply(await second).Answers);
    }

    [Fact]
    public async Task Replies_from_custom_DNS_servers_are_not_shared_with_other_containers()
    {
        await using var common = FakeUpstream.Knowing("192.0.2.1");
        await using var own = FakeUpstream.Knowing("192.0.2.2");
        var cache = CreateCache(common);

        var inside = await QueryAsync(cache, "example.com", own: own.EndPoint);
        var outside = await QueryAsync(cache, "example.com");

        Assert.Equal(["192.0.2.2"], DnsPackets.ReadReply(inside).Answers);
        Assert.Equal(["192.0.2.1"], DnsPackets.ReadReply(outside).Answers);
    }

    [Fact]
    public async Task DNSSEC_signatures_go_only_to_clients_that_request_them()
    {
        await using var upstream = FakeUpstream.Knowing("192.0.2.1");
        var cache = CreateCache(upstream);
        var signed = DnsPackets.Question("example.com", edns: 1232);
        signed[^4] = 0x80;

        foreach (
            var packet in (byte[][])
                [signed, DnsPackets.Question("example.com", edns: 1232), DnsPackets.Question("example.com")]
        )
            await cache.QueryAsync(packet, DnsPackets.Read(packet), [], Ct);

        Assert.Equal(3, upstream.Asked);
    }

    [Fact]
    public void Cache_memory_is_bounded_and_recently_used_replies_are_kept()
    {
        var cache = new UpstreamReplyCache(new UpstreamQueryForwarder(() => [], _time), _time);
        var used = DnsPackets.Question("used.example.com");
        cache.Store(DnsPackets.Read(used), [], DnsPackets.Answer(used, IPAddress.Loopback));

        for (var i = 0; i < 50_000; i++)
        {
            var packet = DnsPackets.Question($"{i}.example.com");
            cache.Store(DnsPackets.Read(packet), [], DnsPackets.Answer(packet, IPAddress.Loopback));
            if (i % 1000 == 0)
                Assert.NotNull(cache.Find(DnsPackets.Read(used), []));
        }

        Assert.InRange(cache.Bytes, UpstreamReplyCache.MaxBytes / 4, UpstreamReplyCache.MaxBytes);
        Assert.Null(cache.Find(DnsPackets.Read(DnsPackets.Question("0.example.com")), []));
    }

    private static byte[] Missing(byte[] question, int? ttl, int? minimum)
    {
        var reply = DnsPackets.Answer(question, IPAddress.Loopback, times: 0);
        reply[3] |= (byte)ResponseCode.NameError;
        if (ttl is null || minimum is null)
            return reply;
        reply[9] = 1;
        return
        [
            .. reply,
            0xC0,
            0x0C,
            0,
            6,
            0,
            1,
            .. Number(ttl.Value),
            0,
            22,
            0,
            0,
            .. Number(1),
            .. Number(1),
            .. Number(1),
            .. Number(1),
            .. Number(minimum.Value),
        ];
    }

    private static byte[] Number(int value) =>
        [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    private UpstreamReplyCache CreateCache(FakeUpstream upstream) =>
        new(new UpstreamQueryForwarder(() => [upstream.EndPoint], _time), _time);

    private static async Task<byte[]> QueryAsync(
        UpstreamReplyCache cache,
        string name,
        IPEndPoint? own = null,
        CancellationToken? ct = null
    )
    {
        var packet = DnsPackets.Question(name);
        var reply = await cache.QueryAsync(packet, DnsPackets.Read(packet), own is null ? [] : [own], ct ?? Ct);
        Assert.NotNull(reply);
        return reply;
    }
}
