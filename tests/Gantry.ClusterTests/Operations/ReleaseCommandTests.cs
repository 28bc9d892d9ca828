using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests the commands that control and roll back a release.</summary>
public sealed class ReleaseCommandTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private readonly StackProject _project = new(shared.Process, "commands");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Web => $"{_project.Name}_web";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _project.DisposeAsync();

    [Fact]
    public async Task A_rollout_that_is_paused_scaled_and_drained_ends_with_the_right_number_of_new_tasks()
    {
        (await _project.DeployAsync(Compose("v1"))).Expect(0);
        (await _project.DeployAsync(Compose("v2"), "--detach")).Expect(0);

        (await RunAsync("deployment", "pause", _project.Name)).Expect(0);

        Assert.Contains(
            "paused",
            (await RunAsync("deployment", "watch", _project.Name)).Expect(0).Output,
            StringComparison.Ordinal
        );
        (await RunAsync("service", "scale", $"{Web}=4")).Expect(0);
        await shared.Process.WaitUntilAsync(
            async token => (await _project.GetRunningAsync(token)).Contains("4 v1"),
            Eventually.WaitTimeout,
            "the further task is there, and old",
            Ct
        );
        Assert.Contains("3 v1", await _project.GetRunningAsync(Ct));

        (await RunAsync("deployment", "resume", _project.Name)).Expect(0);
        (await RunAsync("node", "drain", "here")).Expect(0);
        Assert.Empty(await _project.GetRunningAsync(Ct));
        (await RunAsync("node", "uncordon", "here")).Expect(0);

        (await RunAsync("deployment", "watch", _project.Name)).Expect(0);
        Assert.Equal(["1 v2", "2 v2", "3 v2", "4 v2"], await _project.GetRunningAsync(Ct));
    }

    [Fact]
    public async Task An_aborted_rollout_keeps_the_previous_tasks()
    {
        (await _project.DeployAsync(Compose("v1"))).Expect(0);
        var before = await _project.GetContainersAsync(Ct);
        (await _project.DeployAsync(Compose("v2"), "--detach")).Expect(0);
        await shared.Process.WaitUntilAsync(
            async token => (await _project.GetRunningAsync(token)).Contains("1 v2"),
            Eventually.WaitTimeout,
            "the rollout has begun",
            Ct
        );

        (await RunAsync("deployment", "abort", _project.Name)).Expect(0);

        (await RunAsync("deployment", "watch", _project.Name)).Expect(4);
        Assert.Equal(["1 v1", "2 v1", "3 v1"], await _project.GetRunningAsync(Ct));
        Assert.Contains(
            before[2].Id,
            (await _project.GetContainersAsync(Ct)).Where(c => c.IsRunning).Select(c => c.Id)
        );
        (await RunAsync("deployment", "resume", _project.Name)).Expect(1);
    }

    [Fact]
    public async Task A_manual_service_update_can_be_rolled_back_and_the_stack_history_shows_each_deploy()
    {
        (await _project.DeployAsync(Compose("v1", "parallelism: 0"))).Expect(0);

        (await RunAsync("service", "update", Web, "--env-add", "VERSION=by-hand", "--replicas", "1")).Expect(0);
        Assert.Equal(["1 by-hand"], await _project.GetRunningAsync(Ct));

        (await RunAsync("service", "rollback", Web)).Expect(0);
        Assert.Equal(["1 v1"], await _project.GetRunningAsync(Ct));

        (await _project.DeployAsync(Compose("v2", "parallelism: 0"), "--message", "ticket 4711")).Expect(0);
        Assert.Equal(["1 v2", "2 v2", "3 v2"], await _project.GetRunningAsync(Ct));
        Assert.Equal(
            "service web: environment: ~VERSION",
            (await RunAsync("stack", "diff", _project.Name)).Expect(0).Output.Trim()
        );
        var history = (await RunAsync("stack", "history", _project.Name)).Expect(0).Output.Trim().Split('\n');
        Assert.Equal(["REVISION", "2", "1"], history.Select(line => line.Split(' ')[0]));
        Assert.Contains("succeeded   ticket 4711", history[1], StringComparison.Ordinal);
    }

    /// <param name="update">
    /// The <c>update_config</c> settings. The default leaves time to run a command before the second task is replaced.
    /// </param>
    private static string Compose(string version, string update = "delay: 3s") =>
        $$$"""
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                environment: {VERSION: {{{version}}}}
                healthcheck: {test: "true", interval: 500ms, timeout: 30s}
                deploy: {replicas: 3, update_config: {{{{update}}}}}
            """;

    private Task<CommandOutcome> RunAsync(params string[] args) => _project.RunAsync(args);
}
