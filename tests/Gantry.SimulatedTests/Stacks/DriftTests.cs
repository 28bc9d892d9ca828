using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Compose files that differ from an existing network or volume.</summary>
public sealed class DriftTests
{
    private const string Tmpfs = "{driver_opts: {type: tmpfs, device: tmpfs}}";

    [Theory]
    [InlineData("{}", Tmpfs)]
    [InlineData(Tmpfs, "{}")]
    public async Task An_existing_volume_cannot_become_another_kind_of_storage(string before, string after)
    {
        const string Compose = "services: {web: {image: 'sim:runs', volumes: ['data:/d']}}\nvolumes:\n  data: ";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose + before);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        var refusal = await cluster.DeployAsync("shop", Compose + after, exitCode: ExitCode.Error);

        Assert.Contains("another kind of storage", refusal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changed_network_and_volume_options_cause_warnings_until_the_resources_are_recreated()
    {
        const string Differs = "exists with options that differ from the compose file";
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("{driver_opts: {com.docker.network.driver.mtu: '1400'}}", "{}"));

        // Options removed from the file count as drift, as do added ones.
        var changed = Compose("{internal: true}", "{labels: {tier: gold}}");
        for (var time = 1; time <= 2; time++)
        {
            var warnings = (await cluster.DeployAsync("shop", changed)).Error;
            Assert.Contains(
                $"Network shop_back {Differs} on one (internal: false → true; options: -com.docker.network.driver.mtu)",
                warnings,
                StringComparison.Ordinal
            );
            Assert.Contains($"Volume shop_data {Differs} on one (labels: +tier)", warnings, StringComparison.Ordinal);
            var plan = (await cluster.RunAsync("plan shop")).Out;
            Assert.Contains($"network shop_back: {Differs}", plan, StringComparison.Ordinal);
            Assert.Contains("gantry stack rm shop", plan, StringComparison.Ordinal);
            Assert.Contains("gantry stack rm --volumes shop", plan, StringComparison.Ordinal);
        }

        await cluster.RunAsync("stack rm --volumes shop --yes");
        await cluster.DeployAsync("shop", changed);

        Assert.DoesNotContain(Differs, (await cluster.RunAsync("plan shop")).Out, StringComparison.Ordinal);
        var engine = cluster["one"].Engine;
        Assert.Equal("true", (await engine.Networks.InspectAsync("shop_back", ct)).Labels?["dev.gantry.internal"]);
        Assert.Equal("gold", (await engine.Volumes.InspectAsync("shop_data", ct)).Labels?["tier"]);

        static string Compose(string network, string volume) =>
            $$"""
                services:
                  web: {image: 'sim:runs', networks: [back], volumes: ['data:/data']}
                networks:
                  back: {{network}}
                volumes:
                  data: {{volume}}
                """;
    }
}
