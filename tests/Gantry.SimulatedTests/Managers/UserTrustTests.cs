using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

public sealed class UserTrustTests
{
    private const string Trust = "user trust ci --issuer https://ci.example --audience gantry --claim";

    [Fact]
    public async Task Commands_that_run_at_once_add_each_rule_once()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("user create ci --role deployer --no-password");
        string[] projects = ["a", "a", "b", "c", "d", "e", "f", "g"];

        var commands = Task.WhenAll(
            projects.Select(project => cluster.Client.RunAsync($"{Trust} project={project}".Split(' ')))
        );
        await cluster.AdvanceUntilAsync(() => commands.IsCompleted);

        Assert.All(await commands, result => Assert.Equal(ExitCode.Ok, result.ExitCode));
        var user = await cluster.GetAsync<UserItem>("user inspect ci");
        Assert.Equal(projects.Distinct(), user.TrustRules!.Select(rule => rule.Claims["project"]).Order());
    }

    [Fact]
    public async Task A_rule_needs_an_existing_user_and_a_claim_that_limits_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync($"{Trust} project=a", ExitCode.NotFound);
        await cluster.RunAsync("user create ci --role deployer --no-password");

        await cluster.RunAsync($"{Trust} project=*", ExitCode.Error);

        Assert.Null((await cluster.GetAsync<UserItem>("user inspect ci")).TrustRules);
    }
}
