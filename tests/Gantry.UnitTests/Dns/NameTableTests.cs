using System.Net;
using Gantry.Model.Networks;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class NameTableTests
{
    private static readonly IPAddress InShop = IPAddress.Parse("10.1.0.9");
    private static readonly IPAddress InBlog = IPAddress.Parse("10.2.0.9");
    private static readonly IPAddress InBoth = IPAddress.Parse("10.1.0.20");

    /// <summary>Stack shop on 10.1.0.0/25 (web with two replicas, an alias; db with none), stack blog on 10.2.0.0/25,
    /// and a container of shop on both.</summary>
    internal static NameTable Shop() =>
        new(
            [
                new DnsNetwork(
                    "shop_default",
                    IPNetwork.Parse("10.1.0.0/25"),
                    [
                        new DnsServiceEntry(
                            "shop",
                            "web",
                            ["WWW"],
                            [Replica("1", "10.1.0.2"), Replica("2", "10.1.0.3")]
                        )
                        {
                            Ports = [new ContainerPort(80, "tcp", "http"), new ContainerPort(5353, "udp")],
                        },
                        new DnsServiceEntry("shop", "db", [], [])
                        {
                            Hostnames = [Replica("db", "10.1.0.6"), Replica("pg-2", "10.1.0.7")],
                        },
                        new DnsServiceEntry("shop", "api", [], [Replica("1", "10.1.0.4"), Replica("2", "10.1.0.5")])
                        {
                            VirtualAddress = IPAddress.Parse("10.1.0.99"),
                            Ports = [new ContainerPort(80, "tcp", "HTTP"), new ContainerPort(90, "tcp")],
                        },
                    ]
                ),
                new DnsNetwork(
                    "blog_default",
                    IPNetwork.Parse("10.2.0.0/25"),
                    [
                        new DnsServiceEntry("blog", "web", [], [Replica("1", "10.2.0.2")]),
                        new DnsServiceEntry("blog", "db", [], [Replica("1", "10.2.0.3")]),
                        new DnsServiceEntry("blog", "cache", [], [Replica("1", "10.2.0.4")]),
                    ]
                ),
            ],
            [
                new DnsClientContainer(
                    [InBoth, IPAddress.Parse("10.2.0.20")],
                    ["shop_default", "blog_default", "unknown"]
                ),
            ]
        );

    [Theory]
    [InlineData("web", "10.1.0.2,10.1.0.3")]
    [InlineData("WEB", "10.1.0.2,10.1.0.3")]
    [InlineData("www", "10.1.0.2,10.1.0.3")]
    [InlineData("tasks.web", "10.1.0.2,10.1.0.3")]
    [InlineData("tasks.www", "10.1.0.2,10.1.0.3")]
    [InlineData("web.2", "10.1.0.3")]
    [InlineData("shop_web", "10.1.0.2,10.1.0.3")]
    [InlineData("shop_web.1", "10.1.0.2")]
    [InlineData("tasks.shop_web", "10.1.0.2,10.1.0.3")]
    [InlineData("web.shop", "10.1.0.2,10.1.0.3")]
    [InlineData("2.web", "10.1.0.3")]
    [InlineData("web.shop.gantry.internal", "10.1.0.2,10.1.0.3")]
    [InlineData("tasks.web.shop.gantry.internal", "10.1.0.2,10.1.0.3")]
    [InlineData("1.web.shop.gantry.internal", "10.1.0.2")]
    [InlineData("db", "")]
    [InlineData("PG-2", "10.1.0.7")]
    [InlineData("api", "10.1.0.99")]
    [InlineData("shop.gantry.internal", "")]
    [InlineData("gantry.internal", "")]
    public void A_container_finds_every_name_of_its_network(string name, string addresses) =>
        Assert.Equal(addresses, Find(InShop, name));

    [Theory]
    [InlineData("app", "10.1.0.98")]
    [InlineData("app.shop.gantry.internal", "10.1.0.98")]
    [InlineData("tasks.app", "")]
    [InlineData("either", "10.1.0.99")]
    public void A_service_without_a_ready_replica_resolves_to_its_virtual_address(string name, string addresses)
    {
        DnsServiceEntry[] services =
        [
            new("shop", "app", ["either"], []) { VirtualAddress = IPAddress.Parse("10.1.0.98") },
            new("shop", "api", ["either"], [Replica("1", "10.1.0.4")])
            {
                VirtualAddress = IPAddress.Parse("10.1.0.99"),
            },
        ];
        var names = new NameTable([new DnsNetwork("shop_default", IPNetwork.Parse("10.1.0.0/25"), services)], []);

        Assert.Equal(addresses, string.Join(',', names.FindView(InShop)!.Find(name)!.Select(t => t.Address)));
    }

    [Theory]
    [InlineData("cache")]
    [InlineData("blog_web")]
    [InlineData("web.blog.gantry.internal")]
    [InlineData("web.3")]
    [InlineData("tasks.cache")]
    [InlineData("")]
    public void A_container_does_not_see_the_names_of_other_networks(string name) => Assert.Null(Find(InShop, name));

    [Fact]
    public void The_same_name_means_another_service_in_another_network() =>
        Assert.Equal("10.2.0.2", Find(InBlog, "web"));

    [Theory]
    [InlineData("web", "10.1.0.2,10.1.0.3")]
    [InlineData("db", "10.2.0.3")]
    [InlineData("cache", "10.2.0.4")]
    public void A_container_on_two_networks_gets_the_first_network_that_has_an_address(string name, string addresses)
    {
        Assert.Equal(addresses, Find(InBoth, name));
        Assert.Equal(addresses, Find(IPAddress.Parse("10.2.0.20"), name));
    }

    [Theory]
    [InlineData("shop_web", "10.1.0.2,10.1.0.3")]
    [InlineData("blog_web", "10.2.0.2")]
    [InlineData("blog_web.1", "10.2.0.2")]
    [InlineData("web", null)]
    [InlineData("www", null)]
    public void The_host_resolves_only_fully_qualified_names(string name, string? addresses) =>
        Assert.Equal(addresses, Find(IPAddress.Loopback, name));

    [Fact]
    public void A_client_on_no_network_resolves_nothing() => Assert.Null(Shop().FindView(IPAddress.Parse("10.3.0.1")));

    [Fact]
    public void A_service_of_another_stack_never_substitutes_for_one_in_the_client_stack()
    {
        var table = new NameTable(
            [
                new DnsNetwork(
                    "shared",
                    IPNetwork.Parse("10.3.0.0/25"),
                    [
                        new DnsServiceEntry("blog", "db", [], [Replica("1", "10.3.0.2")]),
                        new DnsServiceEntry("shop", "db", [], []),
                        new DnsServiceEntry("blog", "cache", [], [Replica("1", "10.3.0.3")]),
                    ]
                )
                {
                    Stack = "shop",
                },
            ],
            [
                new DnsClientContainer([InShop], ["shared"]) { Stack = "blog" },
                new DnsClientContainer([InBlog], ["shared"]) { Stack = "proxy" },
            ]
        );
        Assert.Equal("", Format(table.FindView(IPAddress.Parse("10.3.0.9"))!.Find("db")));
        Assert.Equal("10.3.0.3", Format(table.FindView(IPAddress.Parse("10.3.0.9"))!.Find("cache")));
        Assert.Equal("10.3.0.2", Format(table.FindView(InShop)!.Find("db")));
        Assert.Equal("10.3.0.2", Format(table.FindView(InBlog)!.Find("db")));
    }

    [Fact]
    public void Two_services_with_one_alias_share_it()
    {
        var table = new NameTable(
            [
                new DnsNetwork(
                    "n",
                    IPNetwork.Parse("10.1.0.0/25"),
                    [
                        new DnsServiceEntry("s", "a", ["pool"], [Replica("1", "10.1.0.2")]),
                        new DnsServiceEntry("s", "b", ["pool"], [Replica("1", "10.1.0.3")]),
                    ]
                ),
            ],
            []
        );

        Assert.Equal("10.1.0.2,10.1.0.3", Format(table.FindView(InShop)!.Find("pool")));
    }

    [Fact]
    public void A_reverse_lookup_returns_the_full_replica_name_only_within_its_network()
    {
        var table = Shop();

        Assert.Equal("2.web.shop.gantry.internal", table.FindView(InShop)!.FindName(IPAddress.Parse("10.1.0.3")));
        Assert.Null(table.FindView(InShop)!.FindName(IPAddress.Parse("10.2.0.2")));
    }

    [Fact]
    public void A_name_that_does_not_fit_in_a_packet_is_not_returned()
    {
        var table = new NameTable(
            [
                new DnsNetwork(
                    "n",
                    IPNetwork.Parse("10.1.0.0/25"),
                    [new DnsServiceEntry("s", "web", [], [Replica(new string('n', 64), "10.1.0.2")])]
                ),
            ],
            []
        );

        Assert.Null(table.FindView(InShop)!.FindName(IPAddress.Parse("10.1.0.2")));
    }

    /// <summary>moby#38066: a health check such as <c>pg_isready -h db</c> would never pass.</summary>
    [Theory]
    [InlineData("db", "db", "10.1.0.9")]
    [InlineData("db", "SQL", "10.1.0.9")]
    [InlineData("db", "db.s.gantry.internal", "10.1.0.9")]
    [InlineData("db", "tasks.db", "")]
    [InlineData("db", "pool", "10.1.0.2")]
    [InlineData("web", "web", "10.1.0.2")]
    [InlineData("web", "db", "10.255.0.1")]
    public void A_container_finds_itself_by_its_services_names_while_no_replica_is_ready(
        string service,
        string name,
        string expected
    )
    {
        var table = new NameTable(
            [
                new DnsNetwork(
                    "n",
                    IPNetwork.Parse("10.1.0.0/25"),
                    [
                        new DnsServiceEntry("s", "db", ["sql", "pool"], [])
                        {
                            VirtualAddress = IPAddress.Parse("10.255.0.1"),
                        },
                        new DnsServiceEntry("s", "web", ["pool"], [Replica("1", "10.1.0.2")]),
                    ]
                ),
            ],
            [new DnsClientContainer([InShop], ["n"]) { Stack = "s", Service = service }]
        );

        Assert.Equal(expected, Format(table.FindView(InShop)!.Find(name)));
    }

    /// <summary>
    /// S26: a stack on a shared network has aliases for the names of another one, and for the manager.
    /// </summary>
    [Theory]
    [InlineData("10.2.0.9", "db", "10.2.0.3")]
    [InlineData("10.2.0.9", "blog_db", "10.2.0.3")]
    [InlineData("10.2.0.9", "db.blog", "10.2.0.3")]
    [InlineData("10.2.0.9", "db.blog.gantry.internal", "10.2.0.3")]
    [InlineData("10.2.0.10", "manager", null)]
    [InlineData("127.0.0.1", "manager", null)]
    [InlineData("127.0.0.1", "blog_db", "10.2.0.3")]
    public void An_alias_cannot_shadow_a_name_of_another_stack_or_the_node(string client, string name, string? expected)
    {
        var table = new NameTable(
            [
                new DnsNetwork(
                    "proxy",
                    IPNetwork.Parse("10.1.0.0/25"),
                    [
                        new DnsServiceEntry(
                            "shop",
                            "web",
                            ["db", "blog_db", "db.blog", "db.blog.gantry.internal", "manager"],
                            [Replica("1", "10.1.0.2")]
                        ),
                    ]
                ),
                new DnsNetwork(
                    "blog_default",
                    IPNetwork.Parse("10.2.0.0/25"),
                    [new DnsServiceEntry("blog", "db", [], [Replica("1", "10.2.0.3")])]
                ),
            ],
            [new DnsClientContainer([InBlog], ["proxy", "blog_default"]) { Stack = "blog" }]
        );

        Assert.Equal(expected, Format(table.FindView(IPAddress.Parse(client))!.Find(name)));
    }

    [Fact]
    public void A_name_with_its_network_resolves_for_the_clients_on_that_network()
    {
        Assert.Equal("10.1.0.99", Find(InShop, "api.shop_default"));
        Assert.Equal("10.1.0.2,10.1.0.3", Find(InShop, "www.SHOP_default"));
        Assert.Equal("10.2.0.2", Find(InBoth, "web.blog_default"));
        Assert.Null(Find(InShop, "web.blog_default"));
        Assert.Null(Find(InBoth, "api.blog_default"));
    }

    private static string? Find(IPAddress source, string name) => Format(Shop().FindView(source)!.Find(name));

    private static string? Format(IReadOnlyList<NameTarget>? targets) =>
        targets is null ? null : string.Join(',', targets.Select(t => t.Address));

    private static DnsReplicaAddress Replica(string slot, string address) => new(slot, IPAddress.Parse(address));
}
