using Gantry.Model.Services;
using Gantry.Orchestration.Allocate;

namespace Gantry.UnitTests.Orchestration.Allocate;

public sealed class PublishedPortAllocatorTests
{
    [Fact]
    public void The_same_service_gets_the_same_port_every_time()
    {
        // A port that a user has noted must survive upgrades: this number may never change.
        Assert.Equal(32_331, Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), [])));
        Assert.Equal(32_331, Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), [])));
    }

    [Fact]
    public void A_port_is_allocated_once_per_protocol_and_address()
    {
        var first = Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), []));
        PortClaim[] taken =
        [
            new("other", new PublishedPort(80, first, "udp")),
            new("other", new PublishedPort(80, first + 1, HostIp: "10.0.0.1")),
        ];

        Assert.Equal(first, Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), taken)));
        Assert.Equal(
            first + 2,
            Chosen(
                PublishedPortAllocator.Choose(
                    "shop_web",
                    new PublishedPort(80),
                    [.. taken, new("other", new PublishedPort(80, first))]
                )
            )
        );
    }

    [Fact]
    public void Allocation_wraps_around_and_reports_exhaustion_after_using_every_port()
    {
        var taken = new List<PortClaim>();
        for (var i = PublishedPortAllocator.FirstDynamicPort; i <= PublishedPortAllocator.LastDynamicPort; i++)
            taken.Add(
                new(
                    "shop_web",
                    new PublishedPort(
                        80,
                        Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), taken))
                    )
                )
            );

        Assert.Equal(
            PublishedPortAllocator.LastDynamicPort - PublishedPortAllocator.FirstDynamicPort + 1,
            taken.Select(claim => claim.Port.Published).Distinct().Count()
        );
        var exhausted = Assert.IsType<PortAllocation.Exhausted>(
            PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), taken)
        );
        Assert.Matches("80/tcp .*'shop_web'.* 30000-32767", exhausted.Reason);
        Wording.Check(exhausted.Reason);
    }

    [Fact]
    public void The_lowest_free_port_in_a_range_is_allocated_until_none_is_left()
    {
        var port = new PublishedPort(80) { ChosenFrom = new PublishedPortRange(8000, 8002) };
        List<PortClaim> taken =
        [
            new("other", new PublishedPort(80, 8001)),
            new("other", new PublishedPort(80, 8000, "udp")),
        ];

        Assert.Equal(8000, Chosen(PublishedPortAllocator.Choose("shop_web", port, taken)));
        taken.Add(new("shop_web", port with { Published = 8000 }));
        Assert.Equal(8002, Chosen(PublishedPortAllocator.Choose("shop_api", port, taken)));
        taken.Add(new("shop_api", port with { Published = 8002 }));
        var exhausted = Assert.IsType<PortAllocation.Exhausted>(
            PublishedPortAllocator.Choose("shop_more", port, taken)
        );
        Assert.Matches("80/tcp .*'shop_more'.* 8000-8002", exhausted.Reason);
        Wording.Check(exhausted.Reason);
    }

    [Theory]
    [InlineData(null, null, PublishMode.Ingress)]
    [InlineData("10.0.0.1", null, PublishMode.Ingress)]
    [InlineData(null, "10.0.0.1", PublishMode.Ingress)]
    [InlineData("0.0.0.0", "10.0.0.1", PublishMode.Ingress)]
    [InlineData(null, null, PublishMode.Host)]
    public void Two_services_cannot_publish_the_same_port(string? owned, string? claimed, PublishMode mode)
    {
        var reason = Conflict(owned, claimed, "tcp", mode);

        Assert.Matches($"443/tcp .*'shop_web'.*{owned}", reason);
        Wording.Check(reason);
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.2", "tcp")]
    [InlineData(null, null, "udp")]
    public void Ports_with_different_addresses_or_protocols_do_not_conflict(
        string? owned,
        string? claimed,
        string protocol
    ) => Assert.Null(Conflict(owned, claimed, protocol, PublishMode.Ingress));

    [Fact]
    public void Host_mode_ports_do_not_conflict_at_cluster_level()
    {
        var port = new PublishedPort(443, 443, Mode: PublishMode.Host);

        Assert.Null(PublishedPortAllocator.FindConflict(new("blog_web", port), [new("shop_web", port)]));
    }

    [Fact]
    public void A_port_published_twice_by_one_service_is_reported()
    {
        var claim = new PortClaim("shop_web", new PublishedPort(443, 443));

        Assert.Matches("443/tcp .*twice .*'shop_web'", PublishedPortAllocator.FindConflict(claim, [claim, claim]));
        Assert.Null(PublishedPortAllocator.FindConflict(claim, [claim]));
    }

    private static string? Conflict(string? owned, string? claimed, string protocol, PublishMode mode)
    {
        var owner = new PortClaim("shop_web", new PublishedPort(443, 443, HostIp: owned));
        var claim = new PortClaim("blog_web", new PublishedPort(443, 443, protocol, mode, claimed));
        return PublishedPortAllocator.FindConflict(claim, [owner, claim]);
    }

    private static int Chosen(PortAllocation choice) => Assert.IsType<PortAllocation.AllocatedPort>(choice).Published;
}
