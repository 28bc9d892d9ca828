using Gantry.Manager.State;
using Gantry.Tests.Testing;

namespace Gantry.Tests.Manager.State;

public sealed class MonotonicClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ManualTime _machine = new();
    private readonly DateTimeOffset _start;
    private readonly MonotonicClock _clock;

    public MonotonicClockTests()
    {
        _start = _machine.GetUtcNow();
        _clock = new MonotonicClock(_machine, stored: default);
    }

    [Fact]
    public void Says_what_the_machine_says()
    {
        _machine.Advance(Hour);

        Assert.Equal(_start + Hour, _clock.GetUtcNow());
        Assert.Equal(_start, _clock.RunsSince);
    }

    [Fact]
    public void Set_back_it_goes_on_a_little_slower_until_the_machine_has_caught_up()
    {
        _machine.SetClock(-Hour);

        Assert.Equal(_start, _clock.GetUtcNow());
        _machine.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(_start + TimeSpan.FromSeconds(9), _clock.GetUtcNow());
        _machine.Advance(10 * Hour);
        Assert.Equal(_machine.GetUtcNow(), _clock.GetUtcNow());
        Assert.Equal(_start, _clock.RunsSince);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(90_000)]
    [InlineData(-90_000)]
    public void Set_forward_or_back_by_very_much_it_follows_and_says_since_when(int hours)
    {
        _machine.SetClock(hours * Hour);

        Assert.Equal(_start + (hours * Hour), _clock.GetUtcNow());
        Assert.Equal(_start + (hours * Hour), _clock.RunsSince);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(-1, 0)]
    [InlineData(13, 0)]
    public void A_manager_that_was_restarted_goes_on_after_the_newest_time_that_is_stored_unless_that_was_wrong_by_far(
        int storedAhead,
        int ahead
    )
    {
        var clock = new MonotonicClock(_machine, _start + (storedAhead * Hour));

        Assert.Equal(_start + (ahead * Hour), clock.GetUtcNow());
    }
}
