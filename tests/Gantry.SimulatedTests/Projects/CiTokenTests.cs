using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Projects;

/// <summary>Tokens that an administrator creates before any user exists.</summary>
public sealed class CiTokenTests
{
    [Fact]
    public async Task Tokens_of_one_name_keep_their_own_roles_and_leave_the_first_user_to_be_created()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", "services: {web: {image: 'sim:runs'}}");
        var shop = (await cluster.RunAsync("token create ci --role deployer:shop")).Out.Trim();
        await cluster.RunAsync("token create ci --role deployer:blog");
        Assert.Contains("#code=", (await cluster.RunAsync("ui")).Out, StringComparison.Ordinal);

        cluster.Client["GANTRY_TOKEN"] = shop;

        await cluster.RunAsync("deploy shop");
        Assert.NotEqual(ExitCode.Ok, (await cluster.TryRunAsync("deploy blog")).ExitCode);
    }

    [Theory]
    [InlineData("token create ci", "--role")]
    [InlineData("token create ana --role admin", "exists already")]
    [InlineData("token create admin --role viewer", "cannot be the name")]
    public async Task A_token_gets_no_roles_by_default_and_gives_none_to_a_person(string command, string expected)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("user create ana --role viewer --no-password");

        Assert.Contains(expected, (await cluster.TryRunAsync(command)).Error, StringComparison.Ordinal);
    }
}
