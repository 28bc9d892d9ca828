using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Faults;

public sealed class LongGraceTests(LocalEngine engine)
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(7);

    [Fact]
    public async Task Killing_the_server_does_not_shorten_a_long_stop_grace_period()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("patient");
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.DeployAndWaitAsync(
            stack,
            Composes.Shell(
                "trap 'echo asked > /asked' TERM; while true; do sleep 0.1; done",
                $"stop_grace_period: {Grace.TotalSeconds}s"
            ),
            ct
        );
        var container = (await server.Cluster.GetRunningAsync(stack, ct)).Single();

        var requested = TimeProvider.System.GetUtcNow();
        await server.Api.ScaleAsync($"{stack}_main", 0, ct);
        await server.WaitUntilAsync(
            token => HasBeenAskedAsync(container.Id, token),
            Eventually.WaitTimeout,
            "the stop signal has come",
            ct
        );
        await server.KillAsync(ct);
        await server.StartAgainAsync(ct);
        await server.WaitUntilAsync(
            async token => !(await server.Cluster.InspectAsync(container.Id, token)).State.Running,
            Eventually.WaitTimeout,
            "it ends",
            ct
        );

        var elapsed = (await server.Cluster.InspectAsync(container.Id, ct)).State.FinishedAt - requested;
        Assert.True(elapsed > Grace - TimeSpan.FromSeconds(0.5), $"It was killed after {elapsed.TotalSeconds:0.0} s.");
        var task = await server.TaskAsync(stack, t => t.State == "shutdown", ct);
        Assert.Equal(137, task.Observed.ExitCode);
    }

    private static async Task<bool> HasBeenAskedAsync(string container, CancellationToken ct)
    {
        var (exitCode, _, _) = await HostTool.TryRunAsync(ct, "docker", "exec", container, "test", "-f", "/asked");
        return exitCode == 0;
    }
}
