using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;
using Gantry.Testing.Docker;

namespace Gantry.SimulatedTests.Projects;

/// <summary>Which files and which cluster a deploy from a project uses, and how that meets a git source.</summary>
public sealed class ProjectTargetTests
{
    private const string Shop =
        "{name: shop, services: {web: {image: 'sim:runs', environment: {MODE: '${MODE:-production}'}}}}";

    [Theory]
    [InlineData("y", "development")]
    [InlineData("n", "production")]
    public async Task The_stack_remembers_the_answer_about_an_override_file_that_is_not_in_git(
        string answer,
        string mode
    )
    {
        await using var cluster = await StartWithOverrideAsync();

        cluster.Client.IsTerminal = true;
        cluster.Client.Input = $"{answer}\n";
        await cluster.RunAsync("up");
        cluster.Client.IsTerminal = false;
        var again = await cluster.RunAsync("up");

        Assert.Equal(mode, ReadMode(cluster));
        Assert.Contains("already up to date", again.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_must_accept_such_an_override_file_once()
    {
        await using var cluster = await StartWithOverrideAsync();

        await cluster.RunAsync("plan");
        await cluster.RunAsync("up --yes", ExitCode.Error);
        Assert.Empty(cluster.RunningContainers());
        await cluster.RunAsync("up --accept override-file:compose.override.yaml");
        await cluster.RunAsync("up");

        Assert.Equal("development", ReadMode(cluster));
    }

    [Fact]
    public async Task A_change_that_would_go_to_another_cluster_asks()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", Shop);
        await cluster.RunAsync($"context add production --address unix://{cluster["one"].Settings.SocketPath}");
        await cluster.RunAsync("context add staging --address unix:///nowhere");
        await cluster.RunAsync("up --context production");
        await cluster.RunAsync("context use staging");

        cluster.Client["GANTRY_HOST"] = "";
        Assert.Equal(ExitCode.Usage, (await cluster.Client.RunAsync("stop")).ExitCode);
        cluster.Client.IsTerminal = true;
        cluster.Client.Input = "n\n";
        var declined = await cluster.Client.RunAsync("stop");

        Assert.Equal(ExitCode.Error, declined.ExitCode);
        Assert.Contains("--context production -p shop", declined.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_commit_gets_stored_variables_and_generated_secrets_and_down_pauses_the_source()
    {
        await using var shop = await FollowedShop.StartAsync();
        var cluster = shop.Cluster;
        const string WithSecret = """
            services:
              web: {image: 'sim:runs', environment: {MODE: '${MODE:?}'}, x-gantry: {secret_env: {KEY: key}}}
            secrets: {key: {x-gantry: {generate: 20}}}
            """;
        await shop.Git.CommitAsync("secret", [("compose.yaml", WithSecret)]);
        await cluster.RunAsync("env set -p shop MODE=stored");
        await cluster.RunAsync(shop.Follow);
        Assert.Equal("stored", ReadMode(cluster));
        Assert.Equal(20, Assert.Single(cluster.RunningContainers()).GetVariable("KEY")?.Length);

        await cluster.RunAsync("down -p shop --yes");
        await shop.Git.CommitAsync("later", [("compose.yaml", Shop)]);

        Assert.Equal("paused", (await shop.PollAsync()).State);
        Assert.Empty(cluster.RunningContainers());
    }

    private static async Task<TestCluster> StartWithOverrideAsync()
    {
        var cluster = await TestCluster.StartAsync();
        cluster.Client["PATH"] = Environment.GetEnvironmentVariable("PATH")!;
        cluster.WriteFile("compose.yaml", Shop);
        cluster.WriteFile("compose.override.yaml", "services: {web: {environment: {MODE: development}}}");
        await HostTool.RunAsync(
            TestContext.Current.CancellationToken,
            "sh",
            "-ec",
            "cd \"$0\"; git init -q; git add compose.yaml",
            cluster.Client.WorkingDirectory
        );
        return cluster;
    }

    private static string? ReadMode(TestCluster cluster) =>
        Assert.Single(cluster.RunningContainers()).GetVariable("MODE");
}
