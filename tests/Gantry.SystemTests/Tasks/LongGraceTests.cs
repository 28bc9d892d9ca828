using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

public sealed class LongGraceTests(LocalEngine engine)
{
    [Fact]
    public async Task Killing_the_server_does_not_shorten_a_long_stop_grace_period()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("patient");
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.DeployAndWaitAsync(
            stack,
            Composes.Shell(
                "trap 'echo TERM' TERM; trap 'exit 0' USR1; while true; do sleep 0.1; done",
                "stop_grace_period: 10m"
            ),
            ct
        );
        var container = (await server.Cluster.GetRunningAsync(stack, ct)).Single();

        await server.Api.ScaleAsync($"{stack}_main", 0, ct);
        await WaitForStopSignalsAsync(1);
        await server.KillAsync(ct);
        await server.StartAgainAsync(ct);

        // The new server repeats the stop, and the container can still exit by itself.
        await WaitForStopSignalsAsync(2);
        await engine.Engine.Containers.KillAsync(container.Id, "SIGUSR1", ct);

        var task = await server.TaskAsync(stack, t => t.State == "shutdown", ct);
        Assert.Equal(0, task.Observed.ExitCode);

        Task WaitForStopSignalsAsync(int count) =>
            server.WaitUntilAsync(
                async token =>
                    (await HostTool.RunAsync(token, "docker", "logs", container.Id)).AsSpan().Count("TERM") >= count,
                Eventually.WaitTimeout,
                $"the container has received stop signal {count}",
                ct
            );
    }
}
