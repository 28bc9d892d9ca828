using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>A deploy of some services changes nothing of the others.</summary>
public sealed class SelectedServiceTests
{
    [Fact]
    public async Task Only_the_named_service_and_its_dependencies_change()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("conf/a", "1");
        await cluster.DeployAsync("shop", Compose(1));
        await cluster.RunAsync("service scale shop_other=2");
        var others = cluster.RunningContainers("shop_other").ConvertAll(c => c.Id);
        cluster.WriteFile("conf/a", "2");

        await cluster.DeployAsync("shop", Compose(2), "--service web");
        await cluster.DeployAsync("shop", Compose(3), "--service web --no-deps");

        Assert.Equal(["db 2", "other 1", "other 1", "web 3"], List(cluster));
        Assert.Equal(others, cluster.RunningContainers("shop_other").ConvertAll(c => c.Id));
        await cluster.RunAsync("stack redeploy shop", ExitCode.Error);
        await cluster.RunAsync("stack rollback shop");
        await cluster.RunAsync("service restart shop_other");
        Assert.Equal(["db 2", "other 1", "web 2"], List(cluster));
        Assert.Equal("1", cluster.RunningContainers("shop_other").Single().ReadFile("/conf/a"));

        await cluster.DeployAsync("shop", Compose(2), "--service other");
        await cluster.DeployAsync("shop", Compose(2));
        await cluster.RunAsync("stack redeploy shop");
        await cluster.RunAsync("stack stop shop");
        await cluster.DeployAsync("shop", Compose(2), "--service db");
        Assert.Equal(["db 2"], List(cluster));
    }

    [Fact]
    public async Task A_redeploy_and_a_rollback_keep_what_the_deploy_kept()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs'}, db: {image: 'sim:runs'}}");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs.v2'}}", "--prune=false");

        await cluster.RunAsync("stack redeploy shop");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs.v3'}}", "--prune=false");
        await cluster.RunAsync("stack rollback shop");
        Assert.Single(cluster.RunningContainers("shop_db"));
    }

    [Fact]
    public async Task A_service_that_restarts_for_a_shared_mount_is_named()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("app/code", "1");
        await cluster.DeployAsync(
            "shop",
            "{name: shop, x-gantry: {files: {config: [./app]}}, services: {web: &app {image: 'sim:runs', volumes: ['./app:/app']}, worker: *app}}"
        );

        cluster.WriteFile("app/code", "2");
        var result = await cluster.RunAsync("deploy --service web --yes");

        Assert.Contains("also restart with its changed files: worker", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_errors_of_a_service_count_only_if_it_is_deployed_or_extended()
    {
        await using var cluster = await TestCluster.StartAsync();
        const string File = """
            services:
              web: {image: 'sim:runs', depends_on: [db], profiles: [front]}
              db: {image: 'sim:runs'}
              bad: {image: '${UNSET:?}', volumes: ['${UNSET}:/d', './missing:/m:ro'], env_file: missing.env, nonsense: 1}

            """;
        const string Extending = "  base: {image: 'sim:runs', volumes: [':/d']}\n  heir: {extends: base}";

        await cluster.DeployAsync("shop", File, "--service web --no-deps", ExitCode.Error);
        await cluster.DeployAsync("shop", File, "--service web --strict");
        await cluster.DeployAsync("shop", File, "--service bad", ExitCode.Validation);
        await cluster.DeployAsync("shop", File, "--service wbe", ExitCode.Validation);
        await cluster.DeployAsync("shop", File + Extending, "--service heir", ExitCode.Validation);

        Assert.Equal(["shop_db", "shop_web"], cluster.RunningContainers().Select(c => c.Service).Order());
    }

    [Fact]
    public async Task The_service_of_a_profile_stays_until_the_file_loses_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        const string Tool = "\n  tool: {image: 'sim:runs', profiles: [x], environment: {V: own}}";
        cluster.WriteFile("conf/a", "1");
        await cluster.DeployAsync("shop", Compose(1) + Tool, "--profile x");
        var tool = cluster.RunningContainers("shop_tool").Single().Id;

        var result = await cluster.DeployAsync(
            "shop",
            Compose(2) + Tool.Replace("own", "new", StringComparison.Ordinal)
        );

        Assert.Equal(tool, cluster.RunningContainers("shop_tool").Single().Id);
        Assert.Contains("shop_tool", result.Error, StringComparison.Ordinal);
        await cluster.DeployAsync("shop", Compose(2));
        Assert.Equal(["db 2", "other 2", "web 2"], List(cluster));
    }

    [Fact]
    public async Task The_failed_release_of_another_service_is_neither_repeated_nor_blamed()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("conf/a", "1");
        await cluster.DeployAsync("shop", Compose(1));
        await cluster.DeployAsync("shop", Compose(2, "exit-1"), exitCode: ExitCode.DeploymentFailed);

        await cluster.DeployAsync("shop", Compose(2, "exit-1"), "--service web");

        Assert.Equal(["db 2", "other 1", "web 2"], List(cluster));
    }

    private static string Compose(int version, string other = "runs") =>
        $$"""
            networks: {own: {} }
            services:
              web: {image: 'sim:runs', environment: [V={{version}}], depends_on: [db]}
              db: {image: 'sim:runs', environment: [V={{version}}]}
              other: {image: 'sim:{{other}}', environment: [V={{version}}], networks: [own], volumes: ['./conf:/conf:ro']}
            """;

    private static List<string> List(TestCluster cluster) =>
        [.. cluster.RunningContainers().Select(c => $"{c.Service["shop_".Length..]} {c.GetVariable("V")}").Order()];
}
