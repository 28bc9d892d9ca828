using System.Net;
using Gantry.Testing.Dns;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class DnsAnswerPolicyTests
{
    private static readonly IPAddress InShop = IPAddress.Parse("10.1.0.9");

    [Theory]
    [InlineData("web", RecordType.A, "10.1.0.2 10.1.0.3")]
    [InlineData("web", RecordType.Aaaa, "NoError")]
    [InlineData("web", (ushort)15, "NoError")]
    [InlineData("db", RecordType.A, "NoError")]
    [InlineData("web", RecordType.Any, "10.1.0.2 10.1.0.3")]
    [InlineData("_http._tcp.api", RecordType.Any, "80 api.shop.gantry.internal")]
    [InlineData("2.0.1.10.in-addr.arpa", RecordType.Any, "1.web.shop.gantry.internal")]
    [InlineData("gantry.internal", RecordType.Any, "zone")]
    [InlineData("example.com", RecordType.Any, "forward")]
    [InlineData("web", (ushort)252, "Refused")]
    [InlineData("example.com", (ushort)252, "Refused")]
    [InlineData("nothing", RecordType.A, "NameError")]
    [InlineData("cache", RecordType.A, "NameError")]
    [InlineData("blog_web", RecordType.A, "NameError")]
    [InlineData("web.7", RecordType.A, "NameError")]
    [InlineData("example.com", RecordType.A, "forward")]
    [InlineData("tasks.cache", RecordType.A, "forward")]
    [InlineData("2.0.1.10.in-addr.arpa", RecordType.Ptr, "1.web.shop.gantry.internal")]
    [InlineData("99.0.1.10.in-addr.arpa", RecordType.Ptr, "api.shop.gantry.internal")]
    [InlineData("gantry.internal", RecordType.Soa, "zone")]
    [InlineData("shop.gantry.internal", RecordType.Soa, "NoError")]
    [InlineData("2.0.1.10.in-addr.arpa", RecordType.A, "NoError")]
    [InlineData("2.0.2.10.in-addr.arpa", RecordType.Ptr, "NameError")]
    [InlineData("77.0.1.10.in-addr.arpa", RecordType.Ptr, "NameError")]
    [InlineData("8.8.8.8.in-addr.arpa", RecordType.Ptr, "forward")]
    [InlineData("0.1.10.in-addr.arpa", RecordType.Ptr, "forward")]
    [InlineData("x.0.1.10.in-addr.arpa", RecordType.Ptr, "forward")]
    public void Each_query_from_a_container_gets_the_expected_answer(string name, ushort type, string expected) =>
        Assert.Equal(expected, Decide(DnsPackets.Question(name, type), InShop));

    [Theory]
    [InlineData("_http._tcp.web", "80 1.web.shop.gantry.internal, 80 2.web.shop.gantry.internal")]
    [InlineData("_HTTP._tcp.web.shop.gantry.internal", "80 1.web.shop.gantry.internal, 80 2.web.shop.gantry.internal")]
    [InlineData("_80._tcp.web.2", "80 2.web.shop.gantry.internal")]
    [InlineData("_5353._udp.2.web", "5353 2.web.shop.gantry.internal")]
    [InlineData("_http._tcp.api", "80 api.shop.gantry.internal")]
    [InlineData("_http._tcp.tasks.api", "80 1.api.shop.gantry.internal, 80 2.api.shop.gantry.internal")]
    [InlineData("api", "80 api.shop.gantry.internal, 90 api.shop.gantry.internal")]
    [InlineData("_80._udp.web", "NameError")]
    [InlineData("_http._tcp.nothing", "NameError")]
    [InlineData("_http._tcp.cache.blog.gantry.internal", "NameError")]
    [InlineData("_http._tcp.db", "NoError")]
    [InlineData("_tcp.web", "NoError")]
    [InlineData("_udp.nothing", "NameError")]
    [InlineData("db", "NoError")]
    [InlineData("_http._tcp.example.com", "forward")]
    [InlineData("_dmarc.example.com", "forward")]
    [InlineData("_http", "NameError")]
    public void A_service_is_found_by_the_name_or_number_of_its_port(string name, string expected) =>
        Assert.Equal(expected, Decide(DnsPackets.Question(name, RecordType.Srv), InShop));

    [Fact]
    public void A_name_of_a_port_has_no_address() =>
        Assert.Equal("NoError", Decide(DnsPackets.Question("_http._tcp.web"), InShop));

    [Fact]
    public void Every_query_from_an_unknown_client_is_refused()
    {
        foreach (var name in (string[])["web", "shop_web", "example.com"])
            Assert.Equal("Refused", Decide(DnsPackets.Question(name), IPAddress.Parse("192.0.2.7")));
    }

    [Fact]
    public void An_unknown_EDNS_version_gets_a_version_error() =>
        Assert.Equal("BadVersion", Decide(DnsPackets.Question("web", edns: 1232, version: 1), InShop));

    [Fact]
    public void An_unsupported_query_class_is_refused()
    {
        var packet = DnsPackets.Question("version.bind", 16);
        packet[^1] = 3;

        Assert.Equal("Refused", Decide(packet, InShop));
    }

    [Theory]
    [InlineData("back", "Refused")]
    [InlineData("back front", "forward")]
    [InlineData("", "drop")]
    public void Queries_from_a_container_with_only_internal_networks_are_not_forwarded(string networks, string expected)
    {
        var table = new NameTable(
            [
                new DnsNetwork("back", IPNetwork.Parse("10.1.0.0/24"), []) { IsInternal = true },
                new DnsNetwork("front", IPNetwork.Parse("10.2.0.0/24"), []),
            ],
            networks.Length == 0 ? [] : [new DnsClientContainer([InShop], networks.Split(' '))]
        );

        Assert.Equal(expected, Decide(DnsPackets.Question("example.com"), InShop, table));
    }

    private static string Decide(byte[] packet, IPAddress source, NameTable? table = null)
    {
        var result = DnsQuery.Read(packet, out var query);
        table ??= NameTableTests.Shop();
        return DnsAnswerPolicy.Decide(result, query, table.FindView(source), table) switch
        {
            DnsDecision.Addresses addresses => string.Join(' ', addresses.All.Select(t => t.Address)),
            DnsDecision.EmptyReply status => status.Code.ToString(),
            DnsDecision.ServiceRecords services => string.Join(", ", services.All.Select(s => $"{s.Port} {s.Host}")),
            DnsDecision.PointerRecord pointer => pointer.Name,
            DnsDecision.StartOfAuthority => "zone",
            DnsDecision.Forward => "forward",
            _ => "drop",
        };
    }
}
