using System.Text.Json;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Model.Api;

namespace Gantry.ClusterTests.Operations;

/// <summary>
/// How new versions replace old ones on a real engine, as <c>update_config</c>, <c>rollback_config</c> and
/// <c>x-gantry.release</c> say. The scenarios in Gantry.Tests check the length of each delay on a simulated clock.
/// </summary>
public sealed class ReleaseStrategyTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private readonly StackProject _project = new(shared.Process, "strategy");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _project.DisposeAsync();

    [Fact]
    public async Task A_canary_stops_at_each_step_until_it_is_promoted_or_its_pause_is_over()
    {
        const string Canary =
            "x-gantry: {release: {strategy: canary, steps: [{percent: 30}, {percent: 60, pause: 1s}]}}";
        (await _project.DeployAsync(Compose("v1", Canary))).Expect(0);

        (await _project.DeployAsync(Compose("v2", Canary), "--detach")).Expect(0);

        // The watch ends when the deployment needs manual action.
        Assert.Contains(
            "canary at 30 %",
            (await _project.RunAsync("deployment", "watch", _project.Name)).Expect(0).Output,
            StringComparison.Ordinal
        );
        var state = (await _project.RunAsync("deployment", "inspect", _project.Name)).Expect(0).Output;
        Assert.Contains("canary at 30 %", state, StringComparison.Ordinal);
        Assert.Contains("\"needsUser\": true", state, StringComparison.Ordinal);
        await UntilRunningAsync("1 v2", "2 v1", "3 v1");

        (await _project.RunAsync("deployment", "promote", _project.Name)).Expect(0);

        Assert.Contains(
            "canary at 60 %",
            (await _project.RunAsync("deployment", "watch", _project.Name)).Expect(0).Output,
            StringComparison.Ordinal
        );
        Assert.Equal(["1 v2", "2 v2", "3 v2"], await _project.GetRunningAsync(Ct));
    }

    [Fact]
    public async Task A_blue_green_release_switches_when_all_new_tasks_work_and_one_that_fails_never_serves()
    {
        var port = Ports.FindFree();
        string Version(string version, string keepOld) =>
            Compose(
                version,
                "deploy: {replicas: 2}",
                $"ports: [\"127.0.0.1:{port}:8080\"]",
                """command: [sh, -c, "mkdir /www; echo $$VERSION > /www/index.html; exec httpd -f -p 8080 -h /www"]""",
                $"x-gantry: {{release: {{strategy: blue-green, keep_old: {keepOld}}}}}"
            );
        (await _project.DeployAsync(Version("v1", "1m"))).Expect(0);

        (await _project.DeployAsync(Version("v2", "1m"))).Expect(0);

        Assert.Equal(["1 v1", "1 v2", "2 v1", "2 v2"], await _project.GetRunningAsync(Ct));
        Assert.Equal("v2", await GetAsync(port, Ct));

        using var endedCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var client = SendRequestsAsync(port, endedCts.Token);
        (await _project.DeployAsync(Version("bad2", "1m"))).Expect(4);
        await endedCts.CancelAsync();
        Assert.Equal(["v2"], (await client).Distinct());
        await UntilRunningAsync("1 v2", "2 v2");

        (await _project.DeployAsync(Version("v3", "1s"))).Expect(0);
        await UntilRunningAsync("1 v3", "2 v3");
        var containers = await _project.GetContainersAsync(Ct);
        Assert.True(
            containers.Where(c => c.Version == "v2").Min(c => c.EndedAt)
                > containers.Where(c => c.Version == "v3").Max(c => c.StartedAt),
            "All new tasks start before an old one stops."
        );
    }

    [Fact]
    public async Task A_failure_pauses_the_update_or_lets_it_continue_with_the_other_tasks()
    {
        (await _project.DeployAsync(Compose("v1"))).Expect(0);

        (
            await _project.DeployAsync(Compose("bad2", "deploy: {replicas: 3, update_config: {failure_action: pause}}"))
        ).Expect(4);

        await UntilRunningAsync("1 bad2", "2 v1", "3 v1");
        Assert.Contains(
            "degraded: ",
            (await _project.RunAsync("service", "ls")).Expect(0).Output,
            StringComparison.Ordinal
        );

        // Another attempt, which accepts that one of three tasks fails: its old one serves on.
        (
            await _project.DeployAsync(
                Compose("bad2", "deploy: {replicas: 3, update_config: {max_failure_ratio: 0.4}}"),
                "--detach"
            )
        ).Expect(0);
        await WaitUntilReplacedAsync("3 v1", "3 bad2");
        Assert.Contains("2 v1", await _project.GetRunningAsync(Ct));

        // Any number may fail.
        (
            await _project.DeployAsync(
                Compose("bad1", "deploy: {replicas: 3, update_config: {failure_action: continue}}"),
                "--detach"
            )
        ).Expect(0);
        await WaitUntilReplacedAsync("3 bad2", "3 bad1");
        Assert.Contains("1 bad2", await _project.GetRunningAsync(Ct));
    }

    [Fact]
    public async Task A_failed_update_rolls_back_according_to_its_rollback_config()
    {
        const string Rules =
            "deploy: {replicas: 3, update_config: {parallelism: 2, order: start-first, delay: 2s}, rollback_config: {parallelism: 1, order: stop-first, delay: 1s, monitor: 2s}}";
        (await _project.DeployAsync(Compose("v1", Rules))).Expect(0);

        (await _project.DeployAsync(Compose("bad3", Rules))).Expect(4);

        // Each of the first two slots ran the old version, the new version, and the old version again.
        var containers = await _project.GetContainersAsync(Ct);
        var slots = containers.Where(c => c.Slot != "3").GroupBy(c => c.Slot).Select(g => g.ToList()).ToList();
        Assert.All(slots, slot => Assert.Equal(["v1", "bad3", "v1"], slot.Select(c => c.Version)));
        Assert.True(
            slots.Max(slot => slot[1].StartedAt) < slots.Min(slot => slot[0].EndedAt),
            "Both new tasks start before an old one stops."
        );
        Assert.All(slots, slot =>
            Assert.True(slot[1].EndedAt <= slot[2].StartedAt, "A task stops before the restored one starts.")
        );
        Assert.True(
            slots.Min(slot => slot[2].StartedAt) < slots.Max(slot => slot[1].EndedAt),
            "One slot is restored before the task of the other stops."
        );
        Assert.True(
            containers.Single(c => c is { Slot: "3", Version: "bad3" }).StartedAt
                > slots.Max(slot => slot[1].StartedAt),
            "The third is updated after the first two."
        );
        var record = JsonSerializer.Deserialize(
            (await _project.RunAsync("deployment", "inspect", _project.Name)).Expect(0).Output,
            ApiJsonContext.Default.Deployment
        );
        Assert.True(
            record?.FinishedAt > slots.Max(slot => slot[2].StartedAt),
            "The deployment ends after the tasks are restored."
        );
    }

    /// <param name="rule">A rule that lets the rollback continue although the first restored task fails.</param>
    [Theory]
    [InlineData("failure_action: continue")]
    [InlineData("max_failure_ratio: 0.4")]
    public async Task A_failing_rollback_is_retried_if_the_rollback_config_tolerates_failures(string rule)
    {
        string Version(string version) =>
            Compose(
                version,
                $"deploy: {{replicas: 3, update_config: {{order: start-first}}, rollback_config: {{order: start-first, {rule}}}}}",
                "volumes: [data:/data]",
                """command: [sh, -c, "if test $$VERSION = v1; then test ! -e /data/newer || exit 1; else touch /data/newer; fi; exec sleep infinity"]"""
            ) + "\nvolumes: {data: {}}";
        (await _project.DeployAsync(Version("v1"))).Expect(0);

        (await _project.DeployAsync(Version("bad2"), "--detach")).Expect(0);

        VersionContainer? newer = null;
        await shared.Process.WaitUntilAsync(
            async token =>
            {
                var slot = (await _project.GetContainersAsync(token)).Where(c => c.Slot == "1").ToList();
                newer = slot.Find(c => c is { Version: "bad2", IsRunning: true });
                return slot.Exists(c => c is { Version: "v1", IsRunning: false } && c.StartedAt > newer?.StartedAt);
            },
            Eventually.WaitTimeout,
            "the old version has failed to return",
            Ct
        );
        await HostTool.RunAsync(Ct, "docker", "exec", newer!.Id, "rm", "/data/newer");
        await UntilRunningAsync("1 v1", "2 v1", "3 v1");
    }

    /// <summary>Three tasks; of a version <c>bad2</c> the second never gets healthy.</summary>
    /// <param name="more">Additional service keys, one per line, without indentation.</param>
    private static string Compose(string version, params string[] more) =>
        $$$"""
            services:
              web:
                image: busybox:1.36
                stop_signal: SIGKILL
                environment: {VERSION: {{{version}}}, SLOT: "{{.Task.Slot}}"}
                healthcheck: {test: "test $$VERSION != bad$$SLOT", interval: 500ms, timeout: 30s, retries: 1}
                {{{(
                more.Any(key => key.StartsWith("command:", StringComparison.Ordinal)) ? "" : "command: sleep infinity"
            )}}}
                {{{(
                more.Any(key => key.StartsWith("deploy:", StringComparison.Ordinal)) ? "" : "deploy: {replicas: 3}"
            )}}}
                {{{string.Join("\n    ", more)}}}
            """;

    private Task<TimeSpan> UntilRunningAsync(params string[] running) =>
        shared.Process.WaitUntilAsync(
            async token => (await _project.GetRunningAsync(token)).SequenceEqual(running),
            Eventually.WaitTimeout,
            $"these run: {string.Join(", ", running)}",
            Ct
        );

    private Task<TimeSpan> WaitUntilReplacedAsync(string old, string next) =>
        shared.Process.WaitUntilAsync(
            async token =>
                await _project.GetRunningAsync(token) is var running
                && running.Contains(next)
                && !running.Contains(old),
            Eventually.WaitTimeout,
            $"{next} has replaced {old}",
            Ct
        );

    private static async Task<List<string>> SendRequestsAsync(int port, CancellationToken ct)
    {
        var answers = new List<string>();
        while (!ct.IsCancellationRequested)
            answers.Add(await GetAsync(port, Ct));
        return answers;
    }

    /// <summary>Uses a new connection, so that each request may reach a different task.</summary>
    private static async Task<string> GetAsync(int port, CancellationToken ct)
    {
        using var client = new HttpClient();
        return (await client.GetStringAsync(new Uri($"http://127.0.0.1:{port}/"), ct)).Trim();
    }
}
