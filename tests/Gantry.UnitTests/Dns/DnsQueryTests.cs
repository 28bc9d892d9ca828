using Gantry.Testing.Dns;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class DnsQueryTests
{
    [Fact]
    public void Reads_name_type_and_payload_size()
    {
        var query = DnsPackets.Read(DnsPackets.Question("Web.Shop", RecordType.Aaaa, id: 513, edns: 1400));

        Assert.Equal("web.shop", query.Name);
        Assert.Equal(RecordType.Aaaa, query.Type);
        Assert.Equal(513, query.Id);
        Assert.True(query.HasEdns);
        Assert.Equal(1400, query.PayloadBytes);
    }

    [Fact]
    public void A_payload_below_512_counts_as_512() =>
        Assert.Equal(512, DnsPackets.Read(DnsPackets.Question("web", edns: 100)).PayloadBytes);

    [Fact]
    public void A_dot_inside_a_label_is_not_a_separator()
    {
        byte[] packet = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 5, .. "web.1"u8, 0, 0, 1, 0, 1];

        Assert.Equal(@"web\0461", DnsPackets.Read(packet).Name);
    }

    public static TheoryData<string, byte[]> BadPackets =>
        new()
        {
            { "compression pointer to itself", [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xC0, 0x0C, 0, 1, 0, 1] },
            { "label longer than the packet", [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 60, 1, 2] },
            { "label of reserved kind", [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0x40, 0, 0, 1, 0, 1] },
            { "no type", [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 97, 0] },
            { "no question", [0, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0] },
            { "two questions", [0, 1, 1, 0, 0, 2, 0, 0, 0, 0, 0, 0, 1, 97, 0, 0, 1, 0, 1, 1, 97, 0, 0, 1, 0, 1] },
            { "65535 records that are not there", [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 255, 255, 1, 97, 0, 0, 1, 0, 1] },
            {
                "name of 300 bytes",
                [
                    0,
                    1,
                    1,
                    0,
                    0,
                    1,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    .. Enumerable.Repeat<byte[]>([1, 97], 150).SelectMany(b => b),
                    0,
                    0,
                    1,
                    0,
                    1,
                ]
            },
            {
                "two OPT records",
                [
                    0,
                    1,
                    1,
                    0,
                    0,
                    1,
                    0,
                    0,
                    0,
                    0,
                    0,
                    2,
                    1,
                    97,
                    0,
                    0,
                    1,
                    0,
                    1,
                    0,
                    0,
                    41,
                    4,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    41,
                    4,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                ]
            },
        };

    [Theory]
    [MemberData(nameof(BadPackets))]
    public void An_inconsistent_packet_is_malformed(string what, byte[] packet) =>
        Assert.True(DnsQuery.Read(packet, out _) == QueryParseResult.Malformed, what);

    [Theory]
    [InlineData(0)]
    [InlineData(11)]
    public void A_packet_without_a_header_is_not_a_query(int length) =>
        Assert.Equal(QueryParseResult.NotAQuery, DnsQuery.Read(new byte[length], out _));

    [Fact]
    public void A_reply_is_not_a_query() =>
        Assert.Equal(
            QueryParseResult.NotAQuery,
            DnsQuery.Read([0, 1, 0x81, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1], out _)
        );

    [Fact]
    public void An_update_is_parsed_as_a_different_opcode() =>
        Assert.Equal(
            QueryParseResult.OtherOperation,
            DnsQuery.Read([0, 1, 0x28, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1], out _)
        );
}
