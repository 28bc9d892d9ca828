using Gantry.Cli.Output;
using Gantry.Model.Tasks;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Deploys that add a route or change its port. The programs listen on the port in their variable PORT, or on 80.</summary>
public sealed class NewRouteTests
{
    [Fact]
    public async Task An_exported_Caddyfile_sends_no_control_sequence_to_the_terminal()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            """services: {web: {image: 'sim:runs', x-gantry: {ingress: {host: shop.test, port: 80, maintenance: "Back \e[2Jsoon"}}}}"""
        );

        Assert.Contains(
            "Back soon",
            (await cluster.RunAsync("ingress export caddyfile")).Out,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("port: 8000", "")]
    [InlineData("port: 8000", "environment: {VERSION: new},")]
    [InlineData("port: 8000", "environment: {PORT: 9000}, ports: ['8080:80'],")]
    [InlineData("port: 80}, {host: admin.test, port: 8000", "environment: {PORT: 80},")]
    public async Task A_route_to_a_closed_port_is_rolled_back_and_the_old_task_stays(string route, string keys)
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose("port: 80"));
        var before = cluster.ListContainerIds();

        var failed = await cluster.DeployAsync("shop", Compose(route, keys), exitCode: ExitCode.DeploymentFailed);

        Assert.Matches(@"does not listen on port 8000.*It listens on port (80|9000)\..*rolled back", failed.Error);
        Assert.Equal(before, cluster.ListContainerIds());
        Assert.DoesNotContain("8000", (await cluster.RunAsync("ingress routes -o json")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_deploy_fails_until_its_route_is_corrected()
    {
        await using var cluster = await StartAsync();

        await cluster.DeployAsync("shop", Compose("port: 8000"), exitCode: ExitCode.DeploymentFailed);
        await cluster.DeployAsync("shop", Compose("port: 8000"), exitCode: ExitCode.DeploymentFailed);
        Assert.Contains("listens on port 80", (await cluster.TryRunAsync("conditions")).Out, StringComparison.Ordinal);
        await cluster.DeployAsync("shop", Compose("port: 80"));

        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData("port: 9000", "environment: {PORT: 9000},")]
    [InlineData("port: 8000", "deploy: {replicas: 0},")]
    [InlineData("port: 8000", "deploy: {update_config: {failure_action: continue}},")]
    [InlineData("port: 80}, {host: www.test, port: 1, redirect: 'https://shop.test'", "")]
    public async Task A_harmless_change_is_deployed(string route, string keys)
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose("port: 80"));

        await cluster.DeployAsync("shop", Compose(route, keys));
    }

    [Fact]
    public async Task A_program_that_listens_only_for_localhost_is_told_so()
    {
        await using var cluster = await StartAsync();

        var failed = await cluster.DeployAsync(
            "shop",
            Compose("port: 80", "environment: {HOST: localhost},"),
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Contains("0.0.0.0", failed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_port_defaults_to_the_only_one_that_the_image_exposes()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose("", image: "sim:exposes-80"));
        Assert.Contains(":80\"", (await cluster.RunAsync("ingress routes -o json")).Out, StringComparison.Ordinal);
        var before = cluster.ListContainerIds();

        var failed = await cluster.DeployAsync(
            "shop",
            Compose("", image: "sim:exposes-80.exposes-443"),
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Contains("exposes ports 80, 443", failed.Error, StringComparison.Ordinal);
        Assert.Equal(before, cluster.ListContainerIds());
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        cluster.StartedOrEnded += container =>
        {
            int[] ports = [int.TryParse(container.GetVariable("PORT"), out var port) ? port : 80];
            container.Node.Kernel.Ports[container.Details.State.Pid] = container.GetVariable("HOST") is null
                ? new TaskPorts { Listening = ports }
                : new TaskPorts { LoopbackOnly = ports };
        };
        return cluster;
    }

    private static string Compose(string route, string keys = "", string image = "sim:runs") =>
        $"services: {{web: {{image: '{image}', {keys} x-gantry: {{release: {{progress_deadline: 20s}}, ingress: [{{host: shop.test, {route} }}] }} }} }}";
}
