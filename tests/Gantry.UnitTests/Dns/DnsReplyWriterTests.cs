using System.Net;
using Gantry.Testing.Dns;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class DnsReplyWriterTests
{
    private static readonly DnsServiceEntry Web = new("shop", "web", [], []);

    [Fact]
    public void Addresses_start_at_the_given_rotation_offset()
    {
        Assert.Equal(["10.0.0.1", "10.0.0.2", "10.0.0.3"], Write(Addresses(3), first: 0).Answers);
        Assert.Equal(["10.0.0.3", "10.0.0.1", "10.0.0.2"], Write(Addresses(3), first: 5).Answers);
    }

    [Fact]
    public void An_empty_reply_has_no_answers_and_one_authority_record()
    {
        var reply = Write(new DnsDecision.EmptyReply(ResponseCode.NoError));

        Assert.Equal(ResponseCode.NoError, reply.Code);
        Assert.Empty(reply.Answers);
        Assert.Equal(1, reply.Authorities);
    }

    [Fact]
    public void A_refusal_is_not_longer_than_the_question()
    {
        var question = DnsPackets.Question("example.com", edns: 4096);
        var buffer = new byte[4096];
        var rejection = new DnsDecision.EmptyReply(ResponseCode.Refused);

        Assert.Equal(
            question.Length,
            DnsReplyWriter.Write(buffer, question, DnsPackets.Read(question), rejection, 4096, first: 0)
        );
    }

    [Theory]
    [InlineData(null, 30, true)]
    [InlineData(1232, 75, true)]
    [InlineData(4096, 100, false)]
    [InlineData(65000, 100, false)]
    public void A_reply_holds_as_many_addresses_as_fit_and_is_marked_truncated(
        int? edns,
        int expected,
        bool isTruncated
    )
    {
        var reply = Write(Addresses(100), edns: edns);

        Assert.Equal(expected, reply.Answers.Count);
        Assert.Equal(isTruncated, reply.IsTruncated);
    }

    [Fact]
    public void A_refusal_echoes_the_opcode()
    {
        byte[] update = [0, 1, 0x28, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1];
        var buffer = new byte[DnsReplyWriter.MaxUdpPayload];
        DnsQuery.Read(update, out var query);

        var length = DnsReplyWriter.Write(
            buffer,
            update,
            query,
            new DnsDecision.EmptyReply(ResponseCode.NotImplemented),
            512,
            first: 0
        );

        Assert.Equal([0, 1, 0xA8, 0x84, 0, 0, 0, 0, 0, 0, 0, 0], buffer[..length]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0x80)]
    public void A_reply_echoes_the_DNSSEC_OK_flag(byte flag)
    {
        var packet = DnsPackets.Question("web", edns: 1232);
        packet[^4] = flag;
        var buffer = new byte[DnsReplyWriter.MaxUdpPayload];

        var length = DnsReplyWriter.Write(buffer, packet, DnsPackets.Read(packet), Addresses(1), 1232, first: 0);

        Assert.Equal(flag, buffer[length - 4]);
    }

    [Fact]
    public void A_TCP_reply_is_not_truncated() => Assert.Equal(500, Write(Addresses(500), overTcp: true).Answers.Count);

    [Fact]
    public void An_SRV_reply_includes_the_addresses_of_its_targets()
    {
        var reply = Write(Services(2, 80, 90), first: 2, edns: 1232);

        Assert.Equal(
            [
                "80 2.web.shop.gantry.internal",
                "90 2.web.shop.gantry.internal",
                "80 1.web.shop.gantry.internal",
                "90 1.web.shop.gantry.internal",
            ],
            reply.Answers
        );
        Assert.Equal(["2.web.shop.gantry.internal 10.0.0.2", "1.web.shop.gantry.internal 10.0.0.1"], reply.Additional);
    }

    [Fact]
    public void Omitted_SRV_records_mark_the_reply_truncated_but_omitted_target_addresses_do_not()
    {
        var cut = Write(Services(20, 80));
        var withoutHosts = Write(Services(9, 80));
        var overTcp = Write(Services(1000, 80), overTcp: true);

        Assert.Equal((10, 0, true), (cut.Answers.Count, cut.Additional.Count, cut.IsTruncated));
        Assert.Equal(
            (9, 4, false),
            (withoutHosts.Answers.Count, withoutHosts.Additional.Count, withoutHosts.IsTruncated)
        );
        Assert.Equal((1000, false), (overTcp.Answers.Count, overTcp.IsTruncated));
        Assert.InRange(overTcp.Additional.Count, 300, 400);
    }

    [Fact]
    public void A_forwarded_reply_has_the_client_query_id_and_is_truncated_to_the_client_limit()
    {
        var question = DnsPackets.Question("example.com", id: 99);
        var query = DnsPackets.Read(question);
        var buffer = new byte[4096];
        var upstream = DnsPackets.Answer(
            DnsPackets.Question("example.com", id: 4),
            IPAddress.Parse("192.0.2.1"),
            times: 60
        );

        var whole = DnsPackets.ReadReply(
            buffer.AsSpan(0, DnsReplyWriter.WriteForwarded(buffer, upstream, question, query, 4096))
        );
        var cut = DnsPackets.ReadReply(
            buffer.AsSpan(0, DnsReplyWriter.WriteForwarded(buffer, upstream, question, query, 512))
        );

        Assert.Equal((99, 60, false), (whole.Id, whole.Answers.Count, whole.IsTruncated));
        Assert.Equal((99, 0, true), (cut.Id, cut.Answers.Count, cut.IsTruncated));
    }

    private static DnsDecision.Addresses Addresses(int count) =>
        new([
            .. Enumerable
                .Range(1, count)
                .Select(i => new NameTarget(Web, $"{i}", new IPAddress([10, 0, (byte)(i >> 8), (byte)i]))),
        ]);

    private static DnsDecision.ServiceRecords Services(int hosts, params int[] ports) =>
        new([
            .. from host in Enumerable.Range(1, hosts)
            from port in ports
            select new SrvRecord(
                port,
                $"{host}.web.shop.gantry.internal",
                new IPAddress([10, 0, (byte)(host >> 8), (byte)host])
            ),
        ]);

    private static DnsReplyText Write(DnsDecision decision, uint first = 0, int? edns = null, bool overTcp = false)
    {
        var packet = DnsPackets.Question("web", edns: edns);
        var query = DnsPackets.Read(packet);
        var buffer = new byte[overTcp ? ushort.MaxValue : DnsReplyWriter.MaxUdpPayload];
        var limit = DnsReplyWriter.GetSizeLimit(query, overTcp);
        var length = DnsReplyWriter.Write(buffer, packet, query, decision, limit, first);
        Assert.InRange(length, 12, limit);
        return DnsPackets.ReadReply(buffer.AsSpan(0, length));
    }
}
