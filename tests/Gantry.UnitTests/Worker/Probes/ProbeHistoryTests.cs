using System.Text;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Worker.Probes;

namespace Gantry.UnitTests.Worker.Probes;

public sealed class ProbeHistoryTests
{
    private static readonly HealthProbe EverySecond = new(HealthProbeType.Tcp, 80)
    {
        Interval = TimeSpan.FromSeconds(1),
    };

    [Fact]
    public void One_success_makes_a_container_healthy() =>
        Assert.Equal(TaskHealth.Healthy, Replay(EverySecond, (0, true)).Health);

    [Fact]
    public void A_container_becomes_unhealthy_after_the_configured_consecutive_failures()
    {
        Assert.Equal(TaskHealth.Starting, Replay(EverySecond, (1, false), (2, false)).Health);
        Assert.Equal(TaskHealth.Unhealthy, Replay(EverySecond, (1, false), (2, false), (3, false)).Health);
    }

    [Fact]
    public void A_success_resets_the_failure_count()
    {
        var counts = Replay(EverySecond, (1, false), (2, false), (3, true), (4, false), (5, false));

        Assert.Equal((TaskHealth.Healthy, 2), (counts.Health, counts.FailuresInARow));
    }

    [Fact]
    public void A_healthy_container_stays_healthy_until_its_retries_are_used_up_and_can_come_back()
    {
        Assert.Equal(TaskHealth.Unhealthy, Replay(EverySecond, (0, true), (1, false), (2, false), (3, false)).Health);
        Assert.Equal(TaskHealth.Healthy, Replay(EverySecond, (1, false), (2, false), (3, false), (4, true)).Health);
    }

    [Fact]
    public void Failures_of_early_probes_before_the_first_interval_do_not_count()
    {
        var counts = Replay(EverySecond, (0, false), (0.3, false), (0.6, false), (0.9, false));

        Assert.Equal((TaskHealth.Starting, 0, "no"), (counts.Health, counts.FailuresInARow, counts.LastFailure));
    }

    [Fact]
    public void Failures_within_the_start_period_do_not_count_but_a_success_ends_it()
    {
        var slow = EverySecond with { StartPeriod = TimeSpan.FromSeconds(30), Retries = 1 };

        Assert.Equal(TaskHealth.Starting, Replay(slow, (5, false), (29, false)).Health);
        Assert.Equal(TaskHealth.Unhealthy, Replay(slow, (5, false), (31, false)).Health);
        Assert.Equal(TaskHealth.Unhealthy, Replay(slow, (5, true), (6, false)).Health);
    }

    [Fact]
    public void A_probe_that_could_not_run_does_not_affect_health()
    {
        var before = Replay(EverySecond, (0, true), (1, false));

        Assert.Equal(
            before,
            before.WithResult(ProbeResult.CreateUnknown("The engine is away."), EverySecond, TimeSpan.FromSeconds(9))
        );
    }

    [Theory]
    [InlineData(10, 0, 0, 0.25)]
    [InlineData(10, 0, 2, 0.5)]
    [InlineData(10, 0, 9.5, 0.5)]
    [InlineData(10, 0, 10, 1)]
    [InlineData(10, 60, 30, 1)]
    [InlineData(0.2, 60, 30, 0.2)]
    public void A_starting_container_is_probed_at_least_every_second_and_when_its_start_period_ends(
        double interval,
        double startPeriod,
        double age,
        double pause
    )
    {
        var probe = new HealthProbe(HealthProbeType.Tcp, 80)
        {
            Interval = TimeSpan.FromSeconds(interval),
            StartPeriod = TimeSpan.FromSeconds(startPeriod),
        };

        Assert.Equal(TimeSpan.FromSeconds(pause), ProbeHistory.Initial.Pause(probe, TimeSpan.FromSeconds(age)));
    }

    [Fact]
    public void Only_one_failure_per_interval_counts_during_startup()
    {
        var slow = EverySecond with { Interval = TimeSpan.FromSeconds(10) };
        var failures = Enumerable.Range(0, 31).Select(age => ((double)age, false)).ToArray();

        Assert.Equal(
            (TaskHealth.Starting, TaskHealth.Unhealthy),
            (Replay(slow, failures[..30]).Health, Replay(slow, failures).Health)
        );
    }

    [Fact]
    public void A_healthy_container_is_probed_at_its_interval() =>
        Assert.Equal(
            TimeSpan.FromSeconds(10),
            Replay(new HealthProbe(HealthProbeType.Tcp, 80), (0, true))
                .Pause(new HealthProbe(HealthProbeType.Tcp, 80), TimeSpan.Zero)
        );

    [Fact]
    public void The_worst_result_of_several_probes_wins()
    {
        var (healthy, starting) = (Replay(EverySecond, (0, true)), Replay(EverySecond, (1, false)));
        var unhealthy = Replay(EverySecond, (1, false), (2, false), (3, false));

        Assert.Equal(new ProbeSummary(TaskHealth.Healthy, Output: null), ProbeSummary.Combine([healthy, healthy]));
        Assert.Equal(new ProbeSummary(TaskHealth.Starting, "no"), ProbeSummary.Combine([healthy, starting]));
        Assert.Equal(
            new ProbeSummary(TaskHealth.Unhealthy, "no"),
            ProbeSummary.Combine([starting, healthy, unhealthy])
        );
    }

    [Fact]
    public void Output_is_cut_to_four_kilobytes_and_not_within_a_character()
    {
        var output = ProbeResult.CreateFailed(new string('ü', 5000)).Output;

        Assert.InRange(Encoding.UTF8.GetByteCount(output), 4000, ProbeResult.OutputLimitBytes);
        Assert.DoesNotContain('\uFFFD', output);
    }

    private static ProbeHistory Replay(HealthProbe probe, params (double Age, bool HasPassed)[] answers) =>
        answers.Aggregate(ProbeHistory.Initial, (counts, a) =>
            counts.WithResult(
                a.HasPassed ? ProbeResult.Passed : ProbeResult.CreateFailed("no"),
                probe,
                TimeSpan.FromSeconds(a.Age)
            )
        );
}
