using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Service <c>eu_db</c> of stack <c>shop</c> and service <c>db</c> of <c>shop_eu</c> have one full name.</summary>
public sealed class FullServiceNameTests
{
    [Theory]
    [InlineData("eu_db", "--plan")]
    [InlineData("eu_db", "--detach")]
    [InlineData("EU_db", "--detach")]
    public async Task A_full_name_that_another_stack_uses_is_refused(string service, string options)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop_eu", Compose("db"));

        var refused = await cluster.DeployAsync("shop", Compose(service), options, ExitCode.Error);

        Assert.Contains("stack 'shop_eu' already uses", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_to_a_name_that_was_taken_since_is_refused()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("eu_db"));
        await cluster.DeployAsync("shop", Compose("web"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.DeployAsync("shop_eu", Compose("db"));

        var refused = await cluster.RunAsync("stack rollback shop --yes --detach", ExitCode.Error);

        Assert.Contains("stack 'shop_eu' already uses", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_stays_taken_while_a_failed_release_would_bring_its_service_back()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("eu_db"));
        const string Unplaceable = "deploy: {placement: {constraints: [node.labels.zone == none]}}";
        await cluster.DeployAsync("shop", Compose("web", Unplaceable), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        var refused = await cluster.DeployAsync("shop_eu", Compose("db"), "--detach", ExitCode.Error);

        Assert.Contains("stack 'shop' already uses", refused.Error, StringComparison.Ordinal);
    }

    private static string Compose(string service, string more = "") =>
        $"services:\n  {service}: {{image: 'sim:runs', {more}}}";
}
