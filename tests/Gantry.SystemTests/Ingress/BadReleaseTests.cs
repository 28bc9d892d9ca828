using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>
/// New versions that cannot work, on a real engine: each is rolled back, and its reason is on record.
/// </summary>
public sealed class BadReleaseTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: sleep infinity
            environment: {VERSION: v1}
            stop_signal: SIGKILL
            healthcheck: {test: "true", interval: 1s, retries: 1}
            deploy: {update_config: {monitor: 5s}}
        """;

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-bad-");
    private readonly string _stack = RandomStack.CreateName("bad");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), Compose, Ct);

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        _project.Delete(recursive: true);
    }

    /// <param name="change">The setting that differs in the new version.</param>
    /// <param name="reason">The expected text after the task name in the last output line.</param>
    /// <param name="recorded">What <c>gantry deployment inspect</c> shows beside the reason.</param>
    [Theory]
    [InlineData(
        """command: [sh, -c, "echo cannot find the database; exit 3"]""",
        " failed: Exited with code 3.",
        """ "phase": "run" """,
        """ "exitCode": 3 """,
        """ "output": "cannot find the database" """
    )]
    [InlineData(
        """healthcheck: {test: "echo no database; exit 1"}""",
        " failed: The health check failed: no database.",
        """ "phase": "healthCheck" """,
        """ "healthOutput": "no database\n" """
    )]
    [InlineData(
        """command: [sh, -c, "sleep 3; seq 30; echo lost the database; exit 7"]""",
        " failed: Exited with code 7.",
        """ "phase": "run" """,
        """ "exitCode": 7 """,
        """ "output": "12\n13\n14\n15\n16\n17\n18\n19\n20\n21\n22\n23\n24\n25\n26\n27\n28\n29\n30\nlost the database" """
    )]
    [InlineData(
        "command: tail /dev/zero, deploy: {resources: {limits: {memory: 16M}}}",
        " failed: Killed for exceeding its memory limit (exit code 137).",
        """ "phase": "run" """,
        """ "exitCode": 137 """,
        """ "oomKilled": true """
    )]
    [InlineData(
        "image: 127.0.0.1:1/nobody-listens:1",
        " failed: Docker could not pull image '127.0.0.1:1/nobody-listens:1': ",
        """ "phase": "prepare" """
    )]
    public async Task A_version_that_cannot_work_is_rolled_back_and_its_reason_is_recorded(
        string change,
        string reason,
        params string[] recorded
    )
    {
        (await DeployAsync()).ExpectSuccess();
        await File.WriteAllTextAsync(
            Path.Combine(_project.FullName, "new.yaml"),
            $"services: {{web: {{environment: {{VERSION: v2}}, {change}}}}}",
            Ct
        );

        var failed = (await DeployAsync("-f", "new.yaml")).Expect(ExitCode.DeploymentFailed);

        var last = failed.Errors.TrimEnd().Split('\n')[^1];
        Assert.True(
            last.StartsWith($"error: Deployment of {_stack} failed: {_stack}_web.1{reason}", StringComparison.Ordinal),
            last
        );
        Assert.EndsWith(" The update was rolled back.", last, StringComparison.Ordinal);
        var record = (await RunAsync("deployment", "inspect", _stack)).ExpectSuccess().Output;
        Assert.All([$"{_stack}_web.1{reason}", .. recorded], part =>
            Assert.Contains(part.Trim(), record, StringComparison.Ordinal)
        );
        var container = Assert.Single(await shared.Process.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Contains("VERSION=v1", (await shared.Process.Cluster.InspectAsync(container.Id, Ct)).Config.Env ?? []);
    }

    private Task<CommandOutcome> DeployAsync(params string[] files) =>
        RunAsync(["deploy", _stack, "-f", "compose.yaml", .. files, "--yes"]);

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_project.FullName).RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{shared.Process.SocketPath}", .. args]
        );
}
