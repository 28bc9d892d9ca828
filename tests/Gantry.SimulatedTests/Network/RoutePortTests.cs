using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Releases of a service that has a route or a published port and no health check, and whose program listens late.</summary>
public sealed class RoutePortTests
{
    [Theory]
    [InlineData("", "", "1 old, 1 slow, 2 old, 3 old")]
    [InlineData("strategy: blue-green, keep_old: 1s", "", "1 old, 1 slow, 2 old, 2 slow, 3 old, 3 slow")]
    [InlineData("", "update_config: {order: stop-first}", "1 slow, 2 old, 3 old")]
    public async Task The_old_tasks_stay_until_the_new_ones_listen(string release, string deploy, string waiting)
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose("old", release, deploy));

        await cluster.DeployAsync("shop", Compose("slow", release, deploy), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(waiting.Split(", "), cluster.ListVersions());
        Assert.Contains(
            "does not listen",
            (await cluster.RunAsync("deployment inspect shop")).Out,
            StringComparison.Ordinal
        );
        cluster.Stepped += cluster["one"].Kernel.ClosedProcesses.Clear;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["1 slow", "2 slow", "3 slow"], cluster.ListVersions());
    }

    [Theory]
    [InlineData("x-gantry: {ingress: {host: shop.test, port: 80}, release: {progress_deadline: 30s} }")]
    [InlineData("ports: ['8080:80'], x-gantry: {release: {progress_deadline: 30s} }")]
    public async Task A_version_that_stops_first_and_never_listens_is_rolled_back(string access)
    {
        var stack = $$"""
            services:
              web: {image: 'sim:runs', environment: {VERSION: old}, volumes: ['data:/data'], {{access}} }
            volumes: {data: {} }
            """;
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", stack);
        cluster.WriteFile("compose.yaml", stack.Replace("old", "slow", StringComparison.Ordinal));

        var failed = await cluster.RunAsync("deploy shop --yes --timeout 2m", ExitCode.DeploymentFailed);

        Assert.Contains("does not listen", failed.Error, StringComparison.Ordinal);
        Assert.Equal(["1 old"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_release_with_a_limit_of_errors_says_that_it_had_no_requests_to_judge()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose("old", "max_error_rate: 5%"));
        cluster.WriteFile("compose.yaml", Compose("new", "max_error_rate: 5%"));

        var deployed = await cluster.RunAsync("deploy shop");

        Assert.Contains("not judged", deployed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_waits_for_the_port_too()
    {
        await using var cluster = await StartAsync();
        await DeployUnjudgedAsync(cluster, "slow");
        await cluster.DeployAsync("shop", Compose("new"));

        await cluster.RunAsync("stack rollback shop --yes --detach");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["1 new", "1 slow", "2 new", "3 new"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_version_that_never_listens_is_rolled_back_unless_the_old_one_does_not_either()
    {
        await using var cluster = await StartAsync();
        await DeployUnjudgedAsync(cluster, "slow");
        await cluster.DeployAsync("shop", Compose("slower"));
        await cluster.DeployAsync("shop", Compose("good"));

        var failed = await cluster.DeployAsync(
            "shop",
            Compose("slow", "progress_deadline: 1m"),
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Contains("does not listen on port 80", failed.Error, StringComparison.Ordinal);
        Assert.Equal(["1 good", "2 good", "3 good"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_drain_keeps_the_old_tasks_until_their_replacements_listen()
    {
        await using var cluster = await StartAsync();
        cluster.Stepped += cluster["one"].Kernel.ClosedProcesses.Clear;
        await cluster.DeployAsync("shop", Compose("slow"));
        await cluster.JoinAsync(cluster.AddMachine());

        var waiting = await cluster.RunAsync("node drain one --timeout 30s", ExitCode.TimedOut);

        Assert.Contains("does not listen", waiting.Error, StringComparison.Ordinal);
        Assert.Equal(3, cluster.RunningContainers().Count(container => container.Node.Name == "one"));
        cluster.Stepped += cluster["two"].Kernel.ClosedProcesses.Clear;
        await cluster.RunAsync("node drain one");
    }

    [Fact]
    public async Task A_drain_keeps_the_only_replica_in_service_also_after_a_rollback_and_a_cancelled_drain()
    {
        const string Web = "services: {web: {image: 'sim:healthy-after-10s'}}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Web);
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:exit-1-after-1s'}}",
            exitCode: ExitCode.DeploymentFailed
        );
        await cluster.JoinAsync(cluster.AddMachine());
        cluster.Stepped += () => Assert.Contains(cluster.RunningContainers(), container => container.IsHealthy);

        await cluster.RunAsync("node drain one --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        await cluster.RunAsync("node uncordon one");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        await cluster.RunAsync("node drain one");
    }

    [Fact]
    public async Task A_sidecar_that_serves_the_port_runs_again_soon_after_its_volume_has_moved()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync(
            "shop",
            """
            services:
              vpn: {image: 'sim:runs', ports: ['8080:80']}
              app: {image: 'sim:runs', network_mode: 'service:vpn', volumes: ['data:/d']}
            volumes: {data: {}}
            """
        );
        await cluster.JoinAsync(cluster.AddMachine());
        cluster["one"].Kernel.AreContainersListening = cluster["two"].Kernel.AreContainersListening = false;

        await cluster.RunAsync("volume move shop_data --to two --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal("two", Assert.Single(cluster.RunningContainers("shop_app")).Node.Name);
    }

    [Fact]
    public async Task A_published_port_leads_to_the_old_task_until_the_new_one_listens()
    {
        const string Published =
            "services: {web: {image: 'sim:runs', ports: ['8080:80'], environment: {VERSION: old}}}";
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Published);

        await cluster.DeployAsync("shop", Published.Replace("old", "slow", StringComparison.Ordinal), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["1 old", "1 slow"], cluster.ListVersions());
        Assert.Equal("old", Assert.Single(cluster["one"].GetBackends(8080))?.GetVariable("VERSION"));
        cluster["one"].Kernel.ClosedProcesses.Clear();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal("slow", Assert.Single(cluster["one"].GetBackends(8080))?.GetVariable("VERSION"));
    }

    [Fact]
    public async Task A_published_port_avoids_a_restarted_container_until_it_listens_again()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs', ports: ['8080:80'], environment: {VERSION: slow}, deploy: {replicas: 2}}}"
        );
        cluster["one"].Kernel.ClosedProcesses.Clear();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var containers = cluster.RunningContainers();

        containers[0].Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(2, cluster.RunningContainers().Count);
        Assert.Equal(containers[1].Id, Assert.Single(cluster["one"].GetBackends(8080))?.Id);
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        cluster.StartedOrEnded += container =>
        {
            if (container.IsRunning && container.GetVariable("VERSION") is "slow" or "slower")
                container.Node.Kernel.ClosedProcesses[container.Details.State.Pid] = true;
        };
        return cluster;
    }

    // A new route must listen, unless its service has no replicas.
    private static async Task DeployUnjudgedAsync(TestCluster cluster, string version)
    {
        await cluster.DeployAsync(
            "shop",
            Compose(version).Replace("replicas: 3", "replicas: 0", StringComparison.Ordinal)
        );
        await cluster.DeployAsync("shop", Compose(version));
    }

    private static string Compose(string version, string release = "", string deploy = "") =>
        $$"""
            services:
              web:
                image: sim:runs
                environment: {VERSION: {{version}} }
                deploy: {replicas: 3, {{deploy}} }
                x-gantry: {ingress: {host: shop.test, port: 80}, release: { {{release}} } }
            """;
}
