using Gantry.Model.Tasks;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Keys that take effect around containers: how many there are, and which of them are ready.</summary>
public sealed class ComposeKeyTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Probe_results_decide_whether_a_task_serves_and_a_last_replica_that_answers_recovers_in_place()
    {
        var stack = RandomStack.CreateName("probed");
        var compose = Composes.Shell(
            "mkdir -p /www; exec httpd -f -p 8080 -h /www",
            "stop_signal: SIGKILL",
            "x-gantry: {probe: {http: {port: 8080, path: /ok}, interval: 300ms, retries: 2, start_period: 5m}}"
        );

        await _server.Api.DeployAsync(stack, compose, Ct);
        var first = await _server.TaskAsync(stack, t => t.Observed.HealthOutput is not null, Ct);
        Assert.False(first.InService, await _server.FormatDiagnosticsAsync("It fails and is in service."));

        await RunInsideAsync(stack, "mkdir -p /www && touch /www/ok");
        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "a probe that passes brings it into service",
            Ct
        );

        await RunInsideAsync(stack, "rm /www/ok");
        var failed = await _server.TaskAsync(stack, t => t.Observed.Health == TaskHealth.Unhealthy, Ct);
        Assert.Contains("404", failed.Observed.HealthOutput, StringComparison.Ordinal);
        Assert.Equal((first.Id, false, true), (failed.Id, failed.InService, failed.Observed.AnswersHttp));

        await RunInsideAsync(stack, "mkdir -p /www && touch /www/ok");
        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "it comes into service again",
            Ct
        );
    }

    [Fact]
    public async Task A_global_service_has_one_task_per_node_and_gets_exactly_one_replacement()
    {
        var stack = RandomStack.CreateName("global");
        await _server.DeployAndWaitAsync(
            stack,
            Composes.Shell("exec sleep 3600", "stop_signal: SIGKILL", "deploy: {mode: global}"),
            Ct
        );

        var task = Assert.Single(await _server.Api.GetTasksAsync(stack, all: true, Ct));
        var container = Assert.Single(await _server.Cluster.GetRunningAsync(stack, Ct));
        Assert.Equal((0, "here", true), (task.Slot, task.Node, task.InService));
        Assert.Equal(
            ($"{stack}_main.0", $"{task.Id}", $"{stack}-main.{task.Id.ToString()[..12]}"),
            (container.Slot, container.TaskId, container.Name)
        );

        await _server.Cluster.RemoveAsync(container.Id, Ct);
        var next = await _server.TaskAsync(stack, t => t.Id != task.Id && t.InService, Ct);

        Assert.Equal((0, "here"), (next.Slot, next.Node));
        Assert.Equal(
            [next.Id],
            (await _server.Api.GetTasksAsync(stack, all: false, Ct))
                .Where(t => !t.Observed.State.IsTerminal())
                .Select(t => t.Id)
        );
        Assert.Equal($"{next.Id}", Assert.Single(await _server.Cluster.GetRunningAsync(stack, Ct)).TaskId);
    }

    private async Task RunInsideAsync(string stack, string script) =>
        await HostTool.RunAsync(
            Ct,
            "docker",
            "exec",
            Assert.Single(await _server.Cluster.GetRunningAsync(stack, Ct)).Id,
            "sh",
            "-c",
            script
        );
}
