using Gantry.Cli.Output;
using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Tasks;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests a job whose node is cut off between the assignment and the start.</summary>
public sealed class CutOffJobTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_job_runs_only_on_the_node_that_replaces_it()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var (worker, stack) = (cluster.Workers[0], RandomStack.CreateName("cut"));
        var runs = Directory.CreateDirectory(Path.Combine(worker.DataDirectory, "..", "runs")).FullName;
        await RunAsync("cluster", "update", "--suspect-after", "10s", "--down-after", "11s");
        await RunAsync("node", "update", "--availability", "pause", "m1");

        // The assignment waits in the socket of the frozen worker, which reads it when it is already cut off.
        await worker.FreezeAsync(Ct);
        await cluster.Server.Api.DeployAsync(
            stack,
            Composes.Shell(
                "echo $NODE >> /runs/all",
                "environment: {NODE: '{{.Node.Hostname}}'}",
                "network_mode: none",
                $"volumes: ['{runs}:/runs']",
                "deploy: {mode: replicated-job}"
            ),
            Ct
        );
        await WaitForTasksAsync(TaskState.Assigned);
        await RunAsync("node", "update", "--availability", "active", "m1");
        await worker.Machine.CutAsync(Ct);
        await worker.ThawAsync(Ct);
        await WaitAsync(
            async () => (await worker.Machine.Engine.RunDockerAsync(Ct, "ps", "-aq")).Length > 0,
            "the worker creates the container"
        );

        await WaitForTasksAsync(TaskState.Complete);
        await worker.Machine.HealAsync(Ct);
        await WaitAsync(
            async () => (await cluster.GetNodesAsync(Ct))?["m2"] == Model.Nodes.NodeState.Ready,
            "the node is back"
        );
        await RunAsync("stack", "rm", "--yes", stack);

        Assert.Equal(["m1"], await File.ReadAllLinesAsync(Path.Combine(runs, "all"), Ct));

        async Task RunAsync(params string[] args) => (await cluster.RunGantryAsync(Ct, args)).Expect(ExitCode.Ok);

        Task WaitForTasksAsync(TaskState state) =>
            WaitAsync(
                async () =>
                    (await cluster.Server.Api.GetTasksAsync(stack, all: true, Ct)).Any(t => t.Observed.State == state),
                $"a task is {state}"
            );

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                2 * Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }
}
