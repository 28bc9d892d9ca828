using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Files that were written for Compose on one machine.</summary>
public sealed class SingleHostTests
{
    [Fact]
    public async Task The_key_that_the_plan_suggests_keeps_the_stack_on_one_node()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        const string Compose = """
            services:
              mail: {image: 'sim:runs', scale: 2, ports: ['2525:25', '127.0.0.1:8080:80']}
              cron: {image: 'sim:runs', volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro']}

            """;
        await cluster.DeployAsync("shop", Compose);
        var plan = await cluster.GetAsync<StackChangeResponse>("plan shop --strict");
        var notes = plan.WarningGroups!.ToDictionary(group => group.Kind, group => group.Messages[0]);
        Assert.Contains("x-gantry: {node: NODE}", notes["docker_socket"], StringComparison.Ordinal);
        Assert.Contains("port 25, shop_mail", notes["client_address"], StringComparison.Ordinal);

        await cluster.DeployAsync("shop", Compose + "x-gantry: {node: nine}", exitCode: ExitCode.Error);
        var result = await cluster.DeployAsync("shop", Compose + "x-gantry: {node: two}");

        Assert.DoesNotContain("x-gantry", result.Error, StringComparison.Ordinal);
        Assert.Equal(
            ["cron two", "mail two", "mail two"],
            cluster.RunningContainers().Select(c => $"{c.GetLabel("com.docker.compose.service")} {c.Node.Name}").Order()
        );
    }

    [Fact]
    public async Task The_error_for_a_service_that_keeps_exiting_with_0_names_the_remedy()
    {
        await using var cluster = await TestCluster.StartAsync();
        const string Once = "services: {web: {image: 'sim:runs'}, once: {image: 'sim:exit-0'";

        var result = await cluster.DeployAsync("shop", Once + "}}", exitCode: ExitCode.DeploymentFailed);

        Assert.Contains("restart: \"no\"", result.Error, StringComparison.Ordinal);
        await cluster.DeployAsync("shop", Once + ", restart: 'no'}}");
    }
}
