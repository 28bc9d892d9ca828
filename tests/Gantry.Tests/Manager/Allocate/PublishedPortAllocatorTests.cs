using Gantry.Manager.Allocate;
using Gantry.Model.Services;

namespace Gantry.Tests.Manager.Allocate;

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
    public void A_port_is_taken_once_a_protocol_and_address()
    {
        var first = Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), []));
        PortClaim[] taken =
        [
            new("other", new PublishedPort(80, first, "udp")),
            new("other", new PublishedPort(80, first + 1, HostIp: "10.0.0.1")),
        ];

        Assert.Equal(first, Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), taken)));
        Assert.Equal(first + 2, Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), [.. taken, new("other", new PublishedPort(80, first))])));
    }

    [Fact]
    public void Goes_round_until_every_port_is_given_once_and_then_says_so()
    {
        var taken = new List<PortClaim>();
        for (var i = PublishedPortAllocator.First; i <= PublishedPortAllocator.Last; i++)
            taken.Add(new("shop_web", new PublishedPort(80, Chosen(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), taken)))));

        Assert.Equal(PublishedPortAllocator.Last - PublishedPortAllocator.First + 1, taken.Select(claim => claim.Port.Published).Distinct().Count());
        var exhausted = Assert.IsType<PortAllocation.Exhausted>(PublishedPortAllocator.Choose("shop_web", new PublishedPort(80), taken));
        Assert.Equal(
            "No free port for 80/tcp of service 'shop_web': all ports of 30000-32767 are in use. "
            + "Set a published port outside this range, or remove a published port.",
            exhausted.Reason);
    }

    [Fact]
    public void Of_a_range_the_lowest_free_port_is_taken_until_none_is_left()
    {
        var port = new PublishedPort(80) { ChosenFrom = new PublishedPortRange(8000, 8002) };
        List<PortClaim> taken = [new("other", new PublishedPort(80, 8001)), new("other", new PublishedPort(80, 8000, "udp"))];

        Assert.Equal(8000, Chosen(PublishedPortAllocator.Choose("shop_web", port, taken)));
        taken.Add(new("shop_web", port with { Published = 8000 }));
        Assert.Equal(8002, Chosen(PublishedPortAllocator.Choose("shop_api", port, taken)));
        taken.Add(new("shop_api", port with { Published = 8002 }));
        Assert.StartsWith(
            "No free port for 80/tcp of service 'shop_more': all ports of 8000-8002 are in use.",
            Assert.IsType<PortAllocation.Exhausted>(PublishedPortAllocator.Choose("shop_more", port, taken)).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, "tcp", PublishMode.Ingress, "Port 443/tcp is already published by service 'shop_web'. Choose another port or remove it.")]
    [InlineData("10.0.0.1", null, "tcp", PublishMode.Ingress, "Port 443/tcp is already published by service 'shop_web' on 10.0.0.1. Choose another port or remove it.")]
    [InlineData(null, "10.0.0.1", "tcp", PublishMode.Ingress, "Port 443/tcp is already published by service 'shop_web'. Choose another port or remove it.")]
    [InlineData("0.0.0.0", "10.0.0.1", "tcp", PublishMode.Ingress, "Port 443/tcp is already published by service 'shop_web' on 0.0.0.0. Choose another port or remove it.")]
    [InlineData(null, null, "tcp", PublishMode.Host, "Port 443/tcp is already published by service 'shop_web'. Choose another port or remove it.")]
    [InlineData("10.0.0.1", "10.0.0.2", "tcp", PublishMode.Ingress, null)]
    [InlineData(null, null, "udp", PublishMode.Ingress, null)]
    public void Two_services_cannot_publish_the_same_port(string? owned, string? claimed, string protocol, PublishMode mode, string? reason)
    {
        var owner = new PortClaim("shop_web", new PublishedPort(443, 443, HostIp: owned));
        var claim = new PortClaim("blog_web", new PublishedPort(443, 443, protocol, mode, claimed));

        Assert.Equal(reason, PublishedPortAllocator.Conflict(claim, [owner, claim]));
    }

    [Fact]
    public void Ports_of_mode_host_meet_only_on_a_node_and_are_no_conflict_of_the_cluster()
    {
        var port = new PublishedPort(443, 443, Mode: PublishMode.Host);

        Assert.Null(PublishedPortAllocator.Conflict(new("blog_web", port), [new("shop_web", port)]));
    }

    [Fact]
    public void A_service_that_publishes_a_port_twice_is_told()
    {
        var claim = new PortClaim("shop_web", new PublishedPort(443, 443));

        Assert.Matches("443/tcp .*twice .*'shop_web'", PublishedPortAllocator.Conflict(claim, [claim, claim]));
        Assert.Null(PublishedPortAllocator.Conflict(claim, [claim]));
    }

    private static int Chosen(PortAllocation choice) => Assert.IsType<PortAllocation.AllocatedPort>(choice).Published;
}
