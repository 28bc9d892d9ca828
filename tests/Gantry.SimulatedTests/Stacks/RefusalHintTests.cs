using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>A refused change names one command as its hint, and that command works.</summary>
public sealed class RefusalHintTests
{
    [Theory]
    [InlineData("stack redeploy shop", ExitCode.Error, "stack start shop")]
    [InlineData("stack redeploy other", ExitCode.NotFound, "stack ls")]
    [InlineData("stack rm other --yes", ExitCode.NotFound, "stack ls")]
    [InlineData("stack rollback shop", ExitCode.Error, "stack history shop")]
    [InlineData("stack rollback shop 9", ExitCode.NotFound, "stack history shop")]
    [InlineData("env rm -p shop A --yes", ExitCode.Error, "env ls -p shop")]
    [InlineData("env set -p single A=1 --yes", ExitCode.Error, "service update single_single --env-add NAME=VALUE")]
    public async Task A_refusal_has_its_next_command_only_in_the_hint(string change, int exitCode, string next)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs'}}");
        await cluster.RunAsync("stack stop shop");
        await cluster.RunAsync("service create --name single sim:runs");

        var lines = (await cluster.RunAsync(change, exitCode)).Error.Split('\n');

        var hint = Assert.Single(lines, line => line.Contains("gantry ", StringComparison.Ordinal));
        Assert.Matches($"^hint: .*: gantry {next}$", hint);
        await cluster.RunAsync(next);
    }
}
