using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>Tests commands for a task on a remote node, and the errors when that node is unreachable.</summary>
public sealed class OtherMachineTests : IAsyncLifetime
{
    private readonly DirectoryInfo _home = HostNamespace.CreateClientFolder();
    private readonly string _stack = RandomStack.CreateName("across");
    private LabCluster _cluster = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await LabCluster.StartAsync(workers: 2, Ct);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _home.Delete(recursive: true);
    }

    [Fact]
    public async Task Remote_tasks_are_queried_like_local_ones_and_a_partitioned_node_is_reported_as_missing()
    {
        await _cluster.Server.DeployAndWaitAsync(
            _stack,
            Composes.Shell("echo works; exec sleep 3600", "stop_signal: SIGKILL", "deploy: {replicas: 3}"),
            Ct
        );
        var tasks = await _cluster.Server.Api.GetTasksAsync(_stack, all: false, Ct);
        Assert.Equal(["m1", "m2", "m3"], tasks.Select(t => t.Node).Order());
        var there = tasks.Single(t => t.Node == "m2").Name;

        Assert.Equal("works\n", (await RunAsync("logs", there)).ExpectSuccess().Output);
        var ran = (await RunAsync("exec", "-i", there, "sh", "-c", "cat; echo oops >&2; exit 7")).Expect(7);
        Assert.Equal(("typed\n", "oops\n"), (ran.Output, ran.Errors));
        Assert.Equal(
            "m2\n",
            (await RunAsync("task", "inspect", there, "--format", "{{.Node}}")).ExpectSuccess().Output
        );
        Assert.Equal(["m1", "m2", "m3"], await UsedOnAsync(exitCode: 0));
        Assert.Equal(3, Lines(await RunAsync("logs", _stack), exitCode: 0));

        await _cluster.Workers[0].Machine.CutAsync(Ct);

        // The manager has not yet noticed that the node is unreachable.
        Assert.Equal(["m1", "m3"], await UsedOnAsync(exitCode: 12));
        await Eventually.HoldsAsync(
            async token => (await _cluster.GetNodesAsync(token))?["m2"] == NodeState.Down,
            Eventually.WaitTimeout,
            () => _cluster.FormatDiagnosticsAsync("m2 is down"),
            Ct
        );
        var logs = await RunAsync("logs", _stack);
        Assert.True(Lines(logs, exitCode: 12) >= 2, logs.Output);
        Assert.StartsWith(
            $"error: Some logs of {there} are missing: Node m2 is unreachable",
            logs.Errors,
            StringComparison.Ordinal
        );

        // Once the task is replaced, the output covers all running tasks again.
        await Eventually.HoldsAsync(
            async token =>
                (await _cluster.Server.Api.GetTasksAsync(_stack, all: false, token)).Count(t => t.InService) == 3,
            Eventually.WaitTimeout,
            () => _cluster.FormatDiagnosticsAsync("all slots are filled again"),
            Ct
        );
        Assert.Equal(["m1", "m3"], (await UsedOnAsync(exitCode: 0)).Distinct());
    }

    private static int Lines(CommandOutcome logs, int exitCode) =>
        logs.Expect(exitCode).Output.Split('\n').Count(l => l.EndsWith("| works", StringComparison.Ordinal));

    /// <returns>Returns the node of each listed task. If tasks are missing, the output must name m2.</returns>
    private async Task<IEnumerable<string>> UsedOnAsync(int exitCode)
    {
        var top = (await RunAsync("top", _stack, "-o", "json")).Expect(exitCode);
        var usage = JsonSerializer.Deserialize(top.Output, ApiJsonContext.Default.ListResponseTaskResourceUsage)!;
        Assert.Equal(exitCode == 0 ? [] : ["m2"], (usage.Missing ?? []).Select(m => m.Node));
        Assert.Equal(exitCode == 0, top.Errors.Length == 0);
        return usage.Items.Select(u => u.Node).Order(StringComparer.Ordinal);
    }

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_home.FullName) { Input = "typed\n" }.RunAsync(
            Ct,
            ["--host", $"unix://{_cluster.Server.SocketPath}", .. args]
        );
}
