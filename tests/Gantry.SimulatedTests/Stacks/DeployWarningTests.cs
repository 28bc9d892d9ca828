using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Which warnings a deploy has, and how they are shown.</summary>
public sealed class DeployWarningTests
{
    [Fact]
    public async Task Many_warnings_are_grouped_with_the_worst_first_and_strict_sees_all()
    {
        await using var cluster = await TestCluster.StartAsync();
        var unset = string.Join(' ', Enumerable.Range(1, 30).Select(number => $"$UNSET{number}"));
        var compose =
            $"services: {{db: {{image: 'sim:runs', ports: ['8088:8000'], x-gantry: {{ingress: {{port: 8088}}}}, command: 'run {unset}'}}}}";

        var strict = await cluster.DeployAsync("shop", compose, "--strict", ExitCode.Validation);
        Assert.Empty(await cluster.ListAsync<StackItem>("stack ls"));
        var verbose = await cluster.RunAsync("plan shop --verbose");
        var deployed = await cluster.DeployAsync("shop", compose);

        Assert.All([strict.Error, verbose.Out], text => Assert.Matches("(?s)port 8088.*UNSET30", text));
        Assert.Matches(
            "^Stack shop .*\nwarning: .*port 8088.*\nwarning: .*29 more.*\nwarning: .*--verbose",
            deployed.Error
        );
    }

    [Theory]
    [InlineData("['8088:8000']", 8088, true)]
    [InlineData("['8088:8000']", 8000, false)]
    [InlineData("['8088:8000']", 9000, false)]
    [InlineData("['8088:8000', '9000:8088']", 8088, false)]
    public async Task A_route_to_the_port_on_the_node_gets_a_warning(string ports, int routePort, bool warns)
    {
        await using var cluster = await TestCluster.StartAsync();
        var compose =
            $"services: {{web: {{image: 'sim:runs', ports: {ports}, x-gantry: {{ingress: {{port: {routePort}}}}}}}}}";

        var plan = await cluster.DeployAsync("shop", compose, "--plan");

        Assert.Equal(warns, plan.Out.Contains("the port in the container: 8000", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_standby_is_said_to_be_useless_if_its_data_may_be_on_the_only_manager()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);

        Assert.Contains("cannot take over", await PlanAsync(""), StringComparison.Ordinal);
        Assert.DoesNotContain("cannot take over", await PlanAsync("node.role == worker"), StringComparison.Ordinal);

        async Task<string> PlanAsync(string constraint) =>
            (
                await cluster.DeployAsync(
                    "shop",
                    $"services: {{db: {{image: 'sim:runs', volumes: [/d], x-gantry: {{standby: {{}}}}, deploy: {{placement: {{constraints: [{constraint}]}}}}}}}}",
                    "--plan"
                )
            ).Out;
    }
}
