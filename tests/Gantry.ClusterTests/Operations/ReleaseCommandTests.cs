using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests the commands that control and roll back a release.</summary>
[Trait(Area.Name, Area.Tasks)]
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
        (await _project.DeployAsync(Compose("v1"))).ExpectSuccess();
        (await _project.DeployAsync(Compose("v2"), "--detach")).ExpectSuccess();

        (await RunAsync("deployment", "pause", _project.Name)).ExpectSuccess();

        Assert.Contains(
            "paused",
            (await RunAsync("deployment", "watch", _project.Name)).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await RunAsync("service", "scale", $"{Web}=4")).ExpectSuccess();
        await shared.Process.WaitUntilAsync(
            async token => (await _project.GetRunningAsync(token)).Contains("4 v1"),
            Eventually.WaitTimeout,
            "the further task is there, and old",
            Ct
        );
        Assert.Contains("3 v1", await _project.GetRunningAsync(Ct));

        (await RunAsync("deployment", "resume", _project.Name)).ExpectSuccess();
        (await RunAsync("node", "drain", "here")).ExpectSuccess();
        Assert.Empty(await _project.GetRunningAsync(Ct));
        (await RunAsync("node", "uncordon", "here")).ExpectSuccess();

        (await RunAsync("deployment", "watch", _project.Name)).ExpectSuccess();
        Assert.Equal(["1 v2", "2 v2", "3 v2", "4 v2"], await _project.GetRunningAsync(Ct));
    }

    // The delay leaves time to run a command before the second task is replaced.
    private static string Compose(string version) =>
        $$$"""
            services:
              web:
                image: busybox:1.36
                command: sleep infinity
                stop_signal: SIGKILL
                environment: {VERSION: {{{version}}}}
                healthcheck: {test: "true", interval: 500ms, timeout: 30s}
                deploy: {replicas: 3, update_config: {delay: 3s} }
            """;

    private Task<CommandOutcome> RunAsync(params string[] args) => _project.RunAsync(args);
}
