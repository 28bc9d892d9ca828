using System.Net;
using Gantry.Manager.Crypto;
using Gantry.Testing;

namespace Gantry.UnitTests.Manager.Crypto;

/// <summary>S10: password guessing is throttled without blocking other users.</summary>
public sealed class LoginRateLimiterTests
{
    [Theory]
    [InlineData("192.0.2.1", "192.0.2.1", "192.0.2.2")]
    [InlineData("::ffff:192.0.2.1", "192.0.2.1", "::ffff:192.0.2.2")]
    [InlineData("2001:db8::1", "2001:db8::ffff:1", "2001:db8:0:1::1")]
    public void After_ten_failures_a_client_waits_for_a_minute_and_others_do_not(
        string client,
        string same,
        string other
    )
    {
        var time = new ManualTime();
        var limits = new LoginRateLimiter(time);
        for (var i = 0; i < 10; i++)
            Assert.Null(limits.Begin(IPAddress.Parse(client), "ana"));

        Assert.Equal(TimeSpan.FromMinutes(1), limits.Begin(IPAddress.Parse(same), "ana"));
        Assert.Null(limits.Begin(IPAddress.Parse(other), "ana"));
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(limits.Begin(IPAddress.Parse(client), "ana"));
    }

    [Fact]
    public void Distributed_guessing_gets_one_attempt_per_address_and_does_not_lock_out_the_user()
    {
        var limits = new LoginRateLimiter(new ManualTime());
        List<IPAddress> guessers = [.. Enumerable.Range(1, 20).Select(i => IPAddress.Parse($"192.0.2.{i}"))];

        Assert.Equal(20, Enumerable.Repeat(guessers, 5).SelectMany(g => g).Count(g => limits.Begin(g, "ana") is null));
        Assert.Null(limits.Begin(IPAddress.Parse("198.51.100.1"), "ana"));
        Assert.Null(limits.Begin(guessers[0], "ben"));
    }

    [Fact]
    public void A_correct_password_does_not_count_toward_the_limit()
    {
        var limits = new LoginRateLimiter(new ManualTime());
        for (var i = 0; i < 100; i++)
        {
            Assert.Null(limits.Begin(IPAddress.Loopback, "ana"));
            limits.RecordSuccess(IPAddress.Loopback, "ana");
        }
    }
}
