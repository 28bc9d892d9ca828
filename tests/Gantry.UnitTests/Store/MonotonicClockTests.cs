using Gantry.Store;
using Gantry.Testing;

namespace Gantry.UnitTests.Store;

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
    public void The_clock_follows_system_time()
    {
        _machine.Advance(Hour);

        Assert.Equal(_start + Hour, _clock.GetUtcNow());
        Assert.Equal(_start, _clock.RunsSince);
    }

    [Fact]
    public void After_a_backward_jump_the_clock_runs_slower_until_system_time_catches_up()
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
    public void The_clock_follows_a_forward_or_very_large_backward_jump_and_records_when(int hours)
    {
        _machine.SetClock(hours * Hour);

        Assert.Equal(_start + (hours * Hour), _clock.GetUtcNow());
        Assert.Equal(_start + (hours * Hour), _clock.RunsSince);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(-1, 0)]
    [InlineData(13, 0)]
    public void After_a_restart_the_clock_resumes_from_the_newest_stored_time_unless_that_is_far_off(
        int storedAhead,
        int ahead
    )
    {
        var clock = new MonotonicClock(_machine, _start + (storedAhead * Hour));

        Assert.Equal(_start + (ahead * Hour), clock.GetUtcNow());
    }
}
