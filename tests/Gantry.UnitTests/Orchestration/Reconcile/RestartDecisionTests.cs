using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Testing.Compose;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Reconcile;

public sealed class RestartDecisionTests
{
    private static readonly DateTimeOffset Now = SampleObjects.Time;

    private readonly SampleObjects _samples = new();
    private readonly Service _service;

    public RestartDecisionTests() => _service = _samples.Service("web");

    [Theory]
    [InlineData(RestartCondition.Any, TaskState.Complete, "restart")]
    [InlineData(RestartCondition.Any, TaskState.Failed, "restart")]
    [InlineData(RestartCondition.OnFailure, TaskState.Complete, "satisfied")]
    [InlineData(RestartCondition.OnFailure, TaskState.Failed, "restart")]
    [InlineData(RestartCondition.OnFailure, TaskState.Rejected, "restart")]
    [InlineData(RestartCondition.None, TaskState.Complete, "satisfied")]
    [InlineData(RestartCondition.None, TaskState.Failed, "give up")]
    internal void The_condition_says_which_ends_are_tried_again(
        RestartCondition condition,
        TaskState end,
        string expected
    )
    {
        var decision = Decide(Ended(0, state: end), new RestartPolicy(condition));

        Assert.Equal(expected, Describe(decision));
    }

    [Fact]
    public void Attempts_that_the_worker_has_used_up_are_not_made_again()
    {
        var ended = Ended(restarts: 0, served: 600);
        ended = ended with { Observed = ended.Observed with { LocalRestarts = new(2, "Exited.", IsExhausted: true) } };

        Assert.IsType<RestartDecision.GiveUp>(Decide(ended, new RestartPolicy(MaxAttempts: 2)));
    }

    [Theory]
    [InlineData(RestartCondition.Any)]
    [InlineData(RestartCondition.OnFailure)]
    [InlineData(RestartCondition.None)]
    internal void What_was_asked_to_stop_though_it_was_well_is_filled_at_once(RestartCondition condition)
    {
        var decision = Decide(
            Ended(restarts: 4, state: TaskState.Shutdown),
            new RestartPolicy(condition, MaxAttempts: 1)
        );

        Assert.Equal(new RestartDecision.Restart(null, 0), decision);
    }

    [Fact]
    public void A_task_stopped_for_being_unhealthy_counts_as_failed()
    {
        var ended = Ended(0, state: TaskState.Shutdown);
        ended = ended with { Observed = ended.Observed with { Health = TaskHealth.Unhealthy } };

        Assert.Equal("give up", Describe(Decide(ended, new RestartPolicy(RestartCondition.None))));
        Assert.Equal(TimeSpan.FromSeconds(1), Wait(Decide(ended, RestartPolicy.Default)));
    }

    [Theory]
    [InlineData(4, null)]
    [InlineData(3600, 4)]
    public void A_timestamp_in_the_future_blocks_a_slot_for_at_most_its_restart_delay(int stored, int? expected)
    {
        var waiting = _samples.Task(_service, 1, node: null, TaskState.Pending) with
        {
            RestartCount = 3,
            NotBefore = Now + TimeSpan.FromSeconds(stored),
        };

        Assert.Equal(
            expected is { } seconds ? Now + TimeSpan.FromSeconds(seconds) : null,
            RestartDecision.FindEarlierRestartTime(waiting, RestartPolicy.Default, Now)
        );
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [InlineData(3, 8)]
    [InlineData(4, 16)]
    [InlineData(5, 32)]
    [InlineData(6, 60)]
    [InlineData(7, 60)]
    [InlineData(1_000, 60)]
    public void The_backoff_doubles_from_a_second_to_a_minute(int restartsSoFar, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Wait(Decide(Ended(restartsSoFar), RestartPolicy.Default)));

    [Theory]
    [InlineData(0, 5, 5)]
    [InlineData(3, 5, 8)]
    [InlineData(6, 90, 90)]
    public void The_policy_delay_is_the_minimum_backoff(int restartsSoFar, int delay, int seconds) =>
        Assert.Equal(
            TimeSpan.FromSeconds(seconds),
            Wait(Decide(Ended(restartsSoFar), new RestartPolicy(Delay: TimeSpan.FromSeconds(delay))))
        );

    [Theory]
    [InlineData(9, 0, 1, 1)]
    [InlineData(10, 0, 0, 1)]
    [InlineData(9, 3, 8, 4)]
    [InlineData(59, 3, 0, 4)]
    [InlineData(60, 3, 0, 1)]
    [InlineData(60, 1_000, 0, 1)]
    public void Ten_seconds_of_uptime_skip_the_delay_and_a_minute_resets_the_backoff(
        int served,
        int restartsSoFar,
        int seconds,
        int count
    )
    {
        var restart = Assert.IsType<RestartDecision.Restart>(
            Decide(Ended(restartsSoFar, served: served), RestartPolicy.Default)
        );

        Assert.Equal((TimeSpan.FromSeconds(seconds), count), (Wait(restart), restart.RestartCount));
    }

    [Fact]
    public void A_clock_that_jumped_back_never_makes_the_wait_longer_than_the_delay()
    {
        var ended = Ended(2) with { EndedAt = Now + TimeSpan.FromHours(3) };

        Assert.Equal(TimeSpan.FromSeconds(4), Wait(Decide(ended, RestartPolicy.Default)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(40)]
    public void Consecutive_restarts_use_up_attempts_regardless_of_retained_task_records(int most)
    {
        var policy = new RestartPolicy(MaxAttempts: most);

        Assert.Equal("give up", Describe(Decide(Ended(most), policy)));
        if (most > 0)
            Assert.Equal("restart", Describe(Decide(Ended(most - 1), policy)));
    }

    [Fact]
    public void A_minute_of_uptime_resets_the_attempts()
    {
        var policy = new RestartPolicy(MaxAttempts: 3);

        Assert.Equal("restart", Describe(Decide(Ended(3, served: 60), policy)));
        Assert.Equal("give up", Describe(Decide(Ended(3, served: 59), policy)));
    }

    [Fact]
    public void Only_restarts_within_the_window_count()
    {
        var policy = new RestartPolicy(MaxAttempts: 3, Window: TimeSpan.FromSeconds(60));

        Assert.Equal(
            "give up",
            Describe(
                Decide(
                    Ended(9),
                    policy,
                    CreateRestartedTask(61),
                    CreateRestartedTask(60),
                    CreateRestartedTask(30),
                    CreateRestartedTask(1)
                )
            )
        );
        Assert.Equal(
            "restart",
            Describe(
                Decide(
                    Ended(9),
                    policy,
                    CreateRestartedTask(90),
                    CreateRestartedTask(61),
                    CreateRestartedTask(30),
                    CreateRestartedTask(1)
                )
            )
        );
    }

    [Theory]
    [InlineData(1, 0, 1, true)]
    [InlineData(1, 0, 2, false)]
    [InlineData(3, 5, 4, true)]
    [InlineData(3, 5, 15, true)]
    [InlineData(3, 5, 16, false)]
    [InlineData(5, 0, 31, true)]
    [InlineData(5, 0, 32, false)]
    [InlineData(9, 0, 243, true)]
    [InlineData(9, 0, 244, false)]
    [InlineData(9, 90, 810, true)]
    [InlineData(9, 90, 811, false)]
    public void A_file_whose_window_is_too_short_to_ever_give_up_has_a_warning(
        int most,
        int delay,
        int window,
        bool isForever
    )
    {
        var read = ComposeText.Web(
            $"deploy: {{restart_policy: {{max_attempts: {most}, delay: {delay}s, window: {window}s}}}}"
        );

        Assert.Equal(isForever, read.Problems().Any(p => p.Code == "window_too_short"));
        Assert.Equal(isForever, !IsGivenUp(read.Service().Restart));
    }

    [Theory]
    [InlineData("max_attempts: 3, delay: 5s")]
    [InlineData("max_attempts: 0, delay: 5s, window: 1s")]
    [InlineData("delay: 5s, window: 1s")]
    [InlineData("condition: none, max_attempts: 3, window: 1s")]
    public void A_window_without_an_attempt_limit_causes_no_warning(string policy) =>
        Assert.Empty(ComposeText.Web($"deploy: {{restart_policy: {{{policy}}}}}").Problems());

    [Fact]
    public void The_first_task_of_a_slot_is_not_a_restart()
    {
        var policy = new RestartPolicy(MaxAttempts: 1, Window: TimeSpan.FromSeconds(60));

        Assert.Equal("restart", Describe(Decide(Ended(0), policy, CreateRestartedTask(30) with { RestartCount = 0 })));
    }

    [Fact]
    public void A_decision_to_stop_restarting_does_not_expire()
    {
        var policy = new RestartPolicy(MaxAttempts: 1, Window: TimeSpan.FromSeconds(60));

        var later = RestartDecision.DecideAfterExit(
            Ended(1),
            policy,
            [CreateRestartedTask(30)],
            Now + TimeSpan.FromHours(1)
        );

        Assert.Equal("give up", Describe(later));
    }

    /// <summary>Whether a task that fails 10 ms after each start is given up within 50 restarts.</summary>
    private bool IsGivenUp(RestartPolicy policy)
    {
        var task = _samples.Task(_service, 1, state: TaskState.Failed) with { CreatedAt = Now, EndedAt = Now };
        var history = new List<ServiceTask>();
        while (history.Count < 50)
        {
            history.Add(task);
            var end = task.EndedAt!.Value;
            if (RestartDecision.DecideAfterExit(task, policy, history, end) is not RestartDecision.Restart restart)
                return true;
            task = task with
            {
                CreatedAt = end,
                EndedAt = (restart.NotBefore ?? end) + TimeSpan.FromMilliseconds(10),
                RestartCount = restart.RestartCount,
            };
        }

        return false;
    }

    private static RestartDecision Decide(ServiceTask ended, RestartPolicy policy, params ServiceTask[] history) =>
        RestartDecision.DecideAfterExit(ended, policy, history, Now);

    private static string Describe(RestartDecision decision) =>
        decision switch
        {
            RestartDecision.Restart => "restart",
            RestartDecision.Completed => "satisfied",
            RestartDecision.GiveUp => "give up",
            _ => $"{decision}",
        };

    private static TimeSpan Wait(RestartDecision decision) =>
        Assert.IsType<RestartDecision.Restart>(decision).NotBefore is { } due ? due - Now : TimeSpan.Zero;

    /// <summary>Creates a task that has just ended.</summary>
    private ServiceTask Ended(int restarts, int served = 0, TaskState state = TaskState.Failed) =>
        _samples.Task(_service, 1, state: state) with
        {
            RestartCount = restarts,
            InServiceSince = served > 0 ? Now - TimeSpan.FromSeconds(served) : null,
            EndedAt = Now,
        };

    private ServiceTask CreateRestartedTask(int secondsAgo) =>
        _samples.Task(_service, 1, state: TaskState.Failed) with
        {
            RestartCount = 1,
            CreatedAt = Now - TimeSpan.FromSeconds(secondsAgo),
        };
}
