using System.Net;
using Gantry.Testing;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class UpstreamQueryRateLimiterTests
{
    private static readonly IPAddress Loud = IPAddress.Parse("10.1.0.2");
    private static readonly IPAddress Quiet = IPAddress.Parse("10.1.0.3");

    [Fact]
    public void A_busy_client_is_limited_to_its_burst_and_rate_without_affecting_others()
    {
        var time = new ManualTime();
        var rates = new UpstreamQueryRateLimiter(time);

        Assert.Equal(UpstreamQueryRateLimiter.Burst, Taken(rates, UpstreamQueryRateLimiter.Burst + 500));
        Assert.True(rates.TryTake(Quiet));

        time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(UpstreamQueryRateLimiter.QueriesPerSecond / 10, Taken(rates, 500));
    }

    [Fact]
    public void Idle_clients_are_evicted_and_busy_ones_are_kept()
    {
        var time = new ManualTime();
        var rates = new UpstreamQueryRateLimiter(time);
        for (var i = 0; i < 500; i++)
            rates.TryTake(new IPAddress([10, 2, (byte)(i >> 8), (byte)i]));

        time.Advance(TimeSpan.FromSeconds(9.999));
        Taken(rates, UpstreamQueryRateLimiter.Burst);
        time.Advance(TimeSpan.FromMilliseconds(1));
        var taken = Taken(rates, 100);

        Assert.Equal(1, taken);
        Assert.Equal(1, rates.RememberedClients);
    }

    private static int Taken(UpstreamQueryRateLimiter rates, int tries) =>
        Enumerable.Range(0, tries).Count(_ => rates.TryTake(Loud));
}
