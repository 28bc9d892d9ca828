using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Faults;

/// <summary>
/// What counts as a failure and what users see of it, with the health and the exit codes that a real engine reports.
/// </summary>
[Trait(Area.Name, Area.Tasks)]
public sealed class RestartPolicyTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private ServerProcess Server => shared.Process;

    // The engine calls a container unhealthy as soon as it is told to stop (moby#36233).
    [Theory]
    [InlineData("no", 1)]
    [InlineData("on-failure:2", 3)]
    public async Task A_healthy_service_that_was_stopped_starts_again(string restart, int cycles)
    {
        await using var project = new StackProject(Server, "stopped");
        var compose = Composes.Shell(
            "exec sleep 3600",
            "init: true",
            $"restart: '{restart}'",
            "healthcheck: {test: 'true', interval: 1s, timeout: 30s}"
        );
        (await project.DeployAsync(compose)).ExpectSuccess();

        for (var cycle = 0; cycle < cycles; cycle++)
        {
            (await project.RunAsync("stack", "stop", project.Name)).ExpectSuccess();
            (await project.RunAsync("stack", "start", project.Name)).ExpectSuccess();
        }

        Assert.Single(await project.GetRunningAsync(Ct));
    }

    [Fact]
    public async Task Repeated_out_of_memory_kills_are_shown_as_a_crash_loop()
    {
        await using var project = new StackProject(Server, "looping");
        var compose = Composes.Shell(
            "sleep 3; exec tail /dev/zero",
            "init: true",
            "deploy: {resources: {limits: {memory: 16M}}}"
        );
        (await project.DeployAsync(compose, "--detach")).ExpectSuccess();
        using var http = new HttpClient();

        await Server.WaitUntilAsync(
            async ct =>
                (await http.GetStringAsync(new Uri(Server.Telemetry, "/metrics"), ct)).Contains(
                    "gantry_tasks{state=\"crash loop\"} 1",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            "the metrics count a crash loop",
            Ct
        );

        string[][] commands =
        [
            ["ps", project.Name],
            ["stack", "ls"],
            ["explain", $"{project.Name}_main"],
        ];
        foreach (var command in commands)
            Assert.Contains("crash loop", (await project.RunAsync(command)).Output, StringComparison.OrdinalIgnoreCase);
    }
}
