using Gantry.Model.Tasks;

namespace Gantry.UnitTests.Domain;

public sealed class TaskStatusMessagesTests
{
    [Fact]
    public void A_failed_health_check_is_the_reason_shown_for_a_running_task()
    {
        var reason = Unhealthy(TaskState.Running, "no answer.\n").Reason;

        Assert.EndsWith(" no answer.", reason, StringComparison.Ordinal);
        Wording.Check(reason);
    }

    [Fact]
    public void A_failed_health_check_takes_precedence_over_the_stop_it_caused()
    {
        var reason = Unhealthy(TaskState.Shutdown, "no answer").Reason;

        Assert.EndsWith(" no answer. Running.", reason, StringComparison.Ordinal);
        Wording.Check(reason);
    }

    [Fact]
    public void A_failed_health_check_without_output_is_still_reported() =>
        Wording.Check(Unhealthy(TaskState.Running, " \n").Reason);

    [Fact]
    public void A_task_that_exited_on_its_own_shows_its_exit_message() =>
        Assert.Equal("Running.", Unhealthy(TaskState.Failed, "no answer").Reason);

    [Fact]
    public void Long_output_is_truncated_to_its_end()
    {
        var reason = Unhealthy(TaskState.Running, new string('x', 4_000) + " connection refused").Reason;

        Assert.StartsWith("The health check failed: …xxx", reason, StringComparison.Ordinal);
        Assert.EndsWith("x connection refused.", reason, StringComparison.Ordinal);
        Assert.InRange(reason.Length, 200, 240);
    }

    private static ObservedTaskStatus Unhealthy(TaskState state, string output) =>
        new(state, default, "Running.") { Health = TaskHealth.Unhealthy, HealthOutput = output };
}
