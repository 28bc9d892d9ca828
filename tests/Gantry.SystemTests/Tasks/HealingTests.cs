using System.Net;
using System.Net.Sockets;
using Gantry.Model.Deployments;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>
/// Tests recovery from crashes, removals and failed starts, with one stack per test on a shared server.
/// </summary>
[MostlyWaits]
public sealed class HealingTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task An_externally_removed_container_is_replaced_by_a_new_task()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("removed");
        await _server.DeployAndWaitAsync(stack, Composes.Sleeper(), ct);
        var victim = (await _server.Cluster.GetRunningAsync(stack, ct))[0];

        await _server.Cluster.RemoveAsync(victim.Id, ct);

        await _server.WaitUntilAsync(
            async token =>
                (await _server.Cluster.GetRunningAsync(stack, token)) is [var next] && next.TaskId != victim.TaskId,
            Eventually.WaitTimeout,
            "another task runs",
            ct
        );

        // The container was killed and then removed. Either event may be observed first.
        var gone = await _server.TaskAsync(
            stack,
            t => t.Id.ToString() == victim.TaskId && t.Observed.IsContainerGone,
            ct
        );
        Assert.Equal("failed", gone.State);
    }

    [Fact]
    public async Task An_out_of_memory_kill_is_distinguished_from_other_exits()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("greedy");
        await _server.Api.DeployAsync(
            stack,
            Composes.Shell("exec tail /dev/zero", "deploy: {resources: {limits: {memory: 16M}}}"),
            ct
        );

        var task = await _server.TaskAsync(stack, t => t.State == "failed", ct);

        Assert.True(task.Observed.OomKilled, await _server.FormatDiagnosticsAsync($"{task.Observed}"));
        Assert.Contains("exceeding its memory limit", task.Observed.Message, StringComparison.Ordinal);
        var node = (await _server.Api.GetNodesAsync(ct)).Items.Single();
        Assert.Equal(Model.Nodes.NodeState.Ready, node.State);
    }

    [Fact]
    public async Task A_missing_image_is_named_in_the_failed_deployment_and_running_tasks_are_kept()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("missing");
        await _server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 2), ct);
        var before = await _server.Cluster.GetStartTimesAsync(stack, ct);
        const string Image = "127.0.0.1:9/nobody/has-this:1";

        var ended = await _server.DeployAndSeeAsync(
            stack,
            Composes.Sleeper(replicas: 2).Replace("busybox:1.36", Image, StringComparison.Ordinal),
            ct
        );

        Assert.Equal(DeploymentState.Failed, ended.State);
        Assert.Contains(Image, ended.Reason, StringComparison.Ordinal);
        Assert.Equal(before, await _server.Cluster.GetStartTimesAsync(stack, ct));
    }

    [Fact]
    public async Task A_host_port_held_by_a_foreign_process_is_reported_and_bound_once_it_is_free()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("taken");
        var port = Ports.FindFree();

        // A deploy that first publishes a held port is refused, so the process comes afterwards.
        await _server.DeployAndWaitAsync(stack, FormatCompose(replicas: 0), ct);
        using var foreign = new TcpListener(IPAddress.Loopback, port);
        foreign.Start();

        var response = await _server.Api.DeployAsync(stack, FormatCompose(replicas: 1), ct);
        var rejected = await _server.TaskAsync(stack, t => t.State == "failed", ct);
        foreign.Stop();
        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "the port is taken once it is free",
            ct
        );
        await using var caller = new PortCaller(port);
        await caller.WaitUntilAnsweredAsync(1, ct);

        Assert.Contains($"{port}", rejected.Observed.Message, StringComparison.Ordinal);
        Assert.NotNull(response.DeploymentId);

        string FormatCompose(int replicas) =>
            Composes.Shell(
                "mkdir -p /www && hostname > /www/index.html && exec httpd -f -p 80 -h /www",
                "stop_signal: SIGKILL",
                $"deploy: {{replicas: {replicas}}}",
                $"ports: [{{mode: host, target: 80, published: {port}, host_ip: 127.0.0.1}}]"
            );
    }
}
