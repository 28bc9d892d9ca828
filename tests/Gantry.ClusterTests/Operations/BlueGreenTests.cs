using Gantry.Cli.Output;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>A blue-green release under requests.</summary>
[Trait(Area.Name, Area.Ingress)]
public sealed class BlueGreenTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private readonly StackProject _project = new(shared.Process, "strategy");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _project.DisposeAsync();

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
        (await _project.DeployAsync(Version("v1", "1m"))).ExpectSuccess();

        (await _project.DeployAsync(Version("v2", "1m"))).ExpectSuccess();

        Assert.Equal(["1 v1", "1 v2", "2 v1", "2 v2"], await _project.GetRunningAsync(Ct));
        Assert.Equal("v2", await GetAsync(port, Ct));

        using var endedCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var client = SendRequestsAsync(port, endedCts.Token);
        (await _project.DeployAsync(Version("bad2", "1m"))).Expect(ExitCode.DeploymentFailed);
        await endedCts.CancelAsync();
        Assert.Equal(["v2"], (await client).Distinct());
        await UntilRunningAsync("1 v2", "2 v2");

        (await _project.DeployAsync(Version("v3", "1s"))).ExpectSuccess();
        await UntilRunningAsync("1 v3", "2 v3");
        var containers = await _project.GetContainersAsync(Ct);
        Assert.True(
            containers.Where(c => c.Version == "v2").Min(c => c.EndedAt)
                > containers.Where(c => c.Version == "v3").Max(c => c.StartedAt),
            "All new tasks start before an old one stops."
        );
    }

    /// <summary>Of a version <c>bad2</c>, the second task never gets healthy.</summary>
    /// <param name="more">Additional service keys, one per line, without indentation.</param>
    private static string Compose(string version, params string[] more) =>
        $$$"""
            services:
              web:
                image: busybox:1.36
                stop_signal: SIGKILL
                environment: {VERSION: {{{version}}}, SLOT: "{{.Task.Slot}}"}
                healthcheck: {test: "test $$VERSION != bad$$SLOT", interval: 500ms, timeout: 30s, retries: 1}
                {{{string.Join("\n    ", more)}}}
            """;

    private Task<TimeSpan> UntilRunningAsync(params string[] running) =>
        shared.Process.WaitUntilAsync(
            async token => (await _project.GetRunningAsync(token)).SequenceEqual(running),
            Eventually.WaitTimeout,
            $"these run: {string.Join(", ", running)}",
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
