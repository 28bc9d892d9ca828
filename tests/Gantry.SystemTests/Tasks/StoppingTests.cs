using Gantry.Model.Api;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests the stop signal, grace period and kill on every stop path.</summary>
public sealed class StoppingTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task A_container_that_stops_slowly_is_given_time_to_finish()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("tidy");

        // The default grace period of 10 s would kill it.
        await _server.DeployAndWaitAsync(
            stack,
            Composes.Shell("trap 'sleep 12; exit 0' TERM; while true; do sleep 0.1; done", "stop_grace_period: 10m"),
            ct
        );

        var task = await StopAsync(stack, ct);

        Assert.Equal(0, task.Observed.ExitCode);
        Assert.Equal("shutdown", task.State);
    }

    [Fact]
    public async Task A_container_that_ignores_the_stop_signal_is_killed_when_its_grace_is_over()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("deaf");
        await _server.DeployAndWaitAsync(
            stack,
            Composes.Shell("trap '' TERM; while true; do sleep 0.1; done", "stop_grace_period: 1s"),
            ct
        );

        var task = await StopAsync(stack, ct);

        Assert.Equal(137, task.Observed.ExitCode);
    }

    private async Task<TaskItem> StopAsync(string stack, CancellationToken ct)
    {
        await _server.Api.ScaleAsync($"{stack}_main", 0, ct);
        return await _server.TaskAsync(stack, t => t.Observed.FinishedAt is not null, ct);
    }
}
