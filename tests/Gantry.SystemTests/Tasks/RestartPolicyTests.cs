using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>
/// What counts as a failure, with the health and the exit codes that a real engine reports.
/// </summary>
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
}
