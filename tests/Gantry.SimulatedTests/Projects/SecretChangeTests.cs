using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Cli;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Projects;

/// <summary>A new version of a secret has a plan and a verdict. Two stacks share it, and <c>blog</c> fails with the value <c>bad</c>.</summary>
public sealed class SecretChangeTests
{
    [Theory]
    [InlineData("secret set key", "third")]
    [InlineData("secret rollback key", "first")]
    public async Task A_dry_run_names_the_services_and_the_change_returns_when_they_have_the_value(
        string command,
        string value
    )
    {
        await using var cluster = await StartAsync();
        await SetAsync(cluster, "second");
        cluster.Client.Input = "third";

        var plan = await cluster.RunAsync($"{command} --dry-run");
        Assert.Equal(["blog_web", "shop_web"], ListReplaced(plan.Out));
        Assert.Equal(["second", "second"], Read(cluster));

        await cluster.RunAsync(command);
        Assert.Equal([value, value], Read(cluster));
        Assert.Empty(ListReplaced((await SetAsync(cluster, value, "--dry-run")).Out));
    }

    [Fact]
    public async Task A_rolled_back_update_fails_the_command_and_names_its_stack_also_in_a_second_attempt()
    {
        await using var cluster = await StartAsync();

        for (var attempt = 0; attempt < 2; attempt++)
        {
            var failed = await SetAsync(cluster, "bad", exitCode: ExitCode.DeploymentFailed);

            Assert.Contains("not applied in stack blog.", failed.Error, StringComparison.Ordinal);
            Assert.Equal(["first", "bad"], Read(cluster));
        }

        await cluster.RunAsync("secret rollback key");
        Assert.Equal(["first", "first"], Read(cluster));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_detached_change_returns_at_once_and_its_repetition_waits()
    {
        await using var cluster = await StartAsync();

        await SetAsync(cluster, "bad", "--detach");

        await SetAsync(cluster, "bad", exitCode: ExitCode.DeploymentFailed);
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        var delay = TimeSpan.FromSeconds(3);
        cluster.Nodes[0].Engine.AddRemoteImage("shop", new SimulatedImage { HealthyAfter = delay });
        cluster
            .Nodes[0]
            .Engine.AddRemoteImage(
                "blog",
                new SimulatedImage
                {
                    ByEnvironment = variables =>
                        variables["KEY"] == "bad" ? new() { UnhealthyAfter = delay } : new() { HealthyAfter = delay },
                }
            );
        await SetAsync(cluster, "first");
        foreach (var stack in (string[])["blog", "shop"])
            await cluster.DeployAsync(stack, Compose(stack));
        return cluster;
    }

    private static string Compose(string image) =>
        $$"""
            services:
              web:
                image: {{image}}
                healthcheck: {test: check, interval: 1s, retries: 1}
                x-gantry: {secret_env: {KEY: key} }
            secrets: {key: {external: true} }
            """;

    private static Task<CliResult> SetAsync(
        TestCluster cluster,
        string value,
        string options = "",
        int exitCode = ExitCode.Ok
    )
    {
        cluster.Client.Input = value;
        return cluster.RunAsync($"secret set key {options}".TrimEnd(), exitCode);
    }

    private static IEnumerable<string> ListReplaced(string output) =>
        output
            .Split('\n')
            .Where(line => line.StartsWith("Would replace", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[^1].TrimEnd('.'));

    private static IEnumerable<string?> Read(TestCluster cluster) =>
        ((string[])["blog_web", "shop_web"]).Select(service =>
            cluster.RunningContainers(service).Single().GetVariable("KEY")
        );
}
