using Gantry.Cli.Output;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>A command that changes a stack returns when nothing can roll the change back any more.</summary>
public sealed class VerdictTests
{
    [Theory]
    [InlineData("sim:exit-1-after-8s", "", "")]
    [InlineData("sim:exit-1-after-8s", "volumes: [/uploads]", "")]
    [InlineData("sim:exit-1-after-40s", "deploy: {update_config: {monitor: 1m}}", "")]
    [InlineData("sim:exit-1-after-8s", "", "release: {strategy: blue-green, keep_old: 1m}")]
    public async Task A_version_that_crashes_after_it_went_live_fails_the_command(
        string image,
        string settings,
        string gantry
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1", settings, gantry));

        var result = await cluster.DeployAsync(
            "shop",
            Compose(image, settings, gantry),
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Contains("shop is live after", result.Out, StringComparison.Ordinal);
        Assert.Contains("The update was rolled back.", result.Error, StringComparison.Ordinal);
        Assert.Equal(
            "sim:v1",
            Assert.Single(cluster.Nodes[0].State!.GetServices("shop"), s => s.Name == "web").Container.Image
        );
    }

    [Fact]
    public async Task An_update_prints_a_line_for_each_service_then_its_URL_and_then_the_verdict()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1", "ports: ['8080:80']"));

        var result = await cluster.DeployAsync("shop", Compose("sim:v2", "ports: ['8080:80']"));

        Assert.Collection(
            result.Out.TrimEnd().Split('\n'),
            line => Assert.EndsWith("shop_db 1/1 done", line, StringComparison.Ordinal),
            line => Assert.EndsWith("shop_web 1/1 done", line, StringComparison.Ordinal),
            line => Assert.Contains("shop is live after", line, StringComparison.Ordinal),
            line => Assert.StartsWith("web: port 8080", line, StringComparison.Ordinal),
            line => Assert.Contains("shop deployed, and watched for", line, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("deploy shop")]
    [InlineData("service restart shop_web")]
    [InlineData("service scale shop_web=2")]
    [InlineData("stack rollback shop")]
    public async Task What_nothing_can_roll_back_is_not_watched(string command)
    {
        await using var cluster = await TestCluster.StartAsync();
        var first = await cluster.DeployAsync("shop", Compose("sim:v1"));
        await cluster.DeployAsync("shop", Compose("sim:v2"));
        var start = cluster.Nodes[0].Clock.GetUtcNow();

        var result = await cluster.RunAsync(command);

        Assert.DoesNotContain("is live", first.Out + result.Out, StringComparison.Ordinal);
        Assert.InRange(cluster.Nodes[0].Clock.GetUtcNow() - start, TimeSpan.Zero, TimeSpan.FromSeconds(8));
    }

    [Fact]
    public async Task A_long_release_says_that_it_goes_on()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1"));

        var result = await cluster.DeployAsync("shop", Compose("sim:healthy-after-100s"));

        Assert.Contains("shop_web 0/1 in progress", result.Out, StringComparison.Ordinal);
        Assert.InRange(result.Out.Split("shop still in progress after").Length - 1, 2, 3);
    }

    [Theory]
    [InlineData(false, ExitCode.Ok)]
    [InlineData(true, ExitCode.DeploymentFailed)]
    public async Task Enter_leaves_the_watch_unless_it_was_typed_ahead(bool isTypedAhead, int exitCode)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1"));
        var polls = 0;
        cluster.Client.IsTerminal = true;
        cluster.Client.HasTypedLine = () => isTypedAhead || ++polls > 2;

        var result = await cluster.DeployAsync("shop", Compose("sim:exit-1-after-8s"), "--yes", exitCode);

        Assert.Equal(!isTypedAhead, result.Error.Contains("The watch continues.", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("service restart shop_web")]
    [InlineData("env set -p shop X=1 --yes")]
    public async Task A_change_during_the_watch_does_not_make_the_watched_version_one_to_return_to(string command)
    {
        const string Settings = "environment: {X: '${X:-0}'}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1", Settings));
        await cluster.DeployAsync("shop", Compose("sim:exit-1-after-8s", Settings), "--detach");
        await cluster.AdvanceUntilAsync(() => cluster.Nodes[0].State!.GetDeployments("shop").Last().IsWatched());

        await cluster.TryRunAsync(command);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        var state = cluster.Nodes[0].State!;
        Assert.Equal("sim:v1", state.FindService("shop", "web")!.Container.Image);
        Assert.DoesNotContain(state.GetDeployments("shop"), deployment =>
            deployment is { Service: null, ToRevision: > 1, State: DeploymentState.Succeeded }
        );
    }

    private static string Compose(string image, string settings = "", string gantry = "") =>
        $$$"""
            services:
              db: {image: 'sim:runs'}
              web: {image: '{{{image}}}', x-gantry: { {{{gantry}}} }, {{{settings}}} }
            """;
}
