using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Replacements of a service <c>vpn</c> whose published port is served by <c>app</c>, which uses its network.</summary>
public sealed class SidecarTests
{
    private const string WithData = "volumes: ['data:/data']";
    private const string Checked = "healthcheck: {test: [CMD, check], interval: 5s}";
    private const string Dependent = "depends_on: {vpn: {condition: service_healthy} }";

    [Theory]
    [InlineData("")]
    [InlineData("x-gantry: {release: {strategy: blue-green, keep_old: 5m} }")]
    [InlineData("deploy: {replicas: 3}")]
    [InlineData(Checked)]
    [InlineData(Checked, Dependent)]
    public async Task The_port_is_served_throughout_an_update_of_both(string vpn, string app = "")
    {
        await using var cluster = await StartAsync(Compose("old", vpn, app));
        cluster.Stepped += () =>
        {
            var backends = cluster["one"].GetBackends(8080);
            Assert.NotEmpty(backends);
            Assert.All(backends, backend => Assert.NotEmpty(ListApps(cluster, backend!)));
        };

        await cluster.DeployAsync("shop", Compose("new", vpn, app), "--timeout 2m");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(6));

        Assert.All(cluster.RunningContainers(), container => Assert.Equal("new", container.GetVariable("VERSION")));
        Assert.Equal(cluster.RunningContainers("shop_vpn").Count, cluster.RunningContainers("shop_app").Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x-gantry: {release: {strategy: blue-green} }")]
    public async Task A_second_port_is_served_by_the_old_task_until_the_new_one_listens_there(string vpn)
    {
        await using var cluster = await StartAsync(WithSecondPort(Compose("old", vpn)));
        var old = Assert.Single(cluster.RunningContainers("shop_vpn"));
        OpenOnlyFirstPort(cluster);

        await cluster.DeployAsync("shop", WithSecondPort(Compose("new", vpn)), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(old.Id, Assert.Single(cluster["one"].GetBackends(8081))?.Id);

        cluster["one"].Kernel.Ports.Clear();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal("new", Assert.Single(cluster["one"].GetBackends(8081))?.GetVariable("VERSION"));
    }

    [Fact]
    public async Task A_second_port_that_stays_closed_does_not_fail_the_update()
    {
        await using var cluster = await StartAsync(WithSecondPort(Compose("old")));
        OpenOnlyFirstPort(cluster);

        await cluster.DeployAsync("shop", WithSecondPort(Compose("new")), "--timeout 2m");

        Assert.All(cluster.RunningContainers(), container => Assert.Equal("new", container.GetVariable("VERSION")));
    }

    [Theory]
    [InlineData(WithData)]
    [InlineData("deploy: {update_config: {order: stop-first} }")]
    public async Task A_sidecar_that_must_not_run_twice_moves_to_the_new_task_at_once(string app)
    {
        await using var cluster = await StartAsync(Compose("old", app: app));
        cluster.Stepped += () => Assert.True(cluster.RunningContainers("shop_app").Count <= 1);

        await cluster.DeployAsync("shop", Compose("new", app: app), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        var vpn = Assert.Single(cluster.RunningContainers("shop_vpn"));
        Assert.Equal("new", vpn.GetVariable("VERSION"));
        Assert.Single(ListApps(cluster, vpn));
    }

    [Theory]
    [InlineData("")]
    [InlineData(WithData)]
    public async Task A_version_that_never_listens_is_rolled_back_with_its_sidecar(string app)
    {
        const string Deadline = "x-gantry: {release: {progress_deadline: 60s} }";
        await using var cluster = await StartAsync(Compose("old", Deadline, app));
        cluster.WriteFile("compose.yaml", Compose("deaf", Deadline, app));

        await cluster.RunAsync("deploy shop --yes --timeout 5m", ExitCode.DeploymentFailed);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(["1 old", "1 old"], cluster.ListVersions());
        Assert.Single(ListApps(cluster, Assert.Single(cluster["one"].GetBackends(8080))!));
    }

    [Theory]
    [InlineData(Checked)]
    [InlineData($"{Checked}, {WithData}")]
    public async Task A_sidecar_that_crashes_beside_a_healthy_new_task_rolls_both_back(string vpn)
    {
        await using var cluster = await StartAsync(Compose("old", vpn, Dependent));
        cluster.WriteFile(
            "compose.yaml",
            Compose("new", vpn, Dependent)
                .Replace("app: {image: 'sim:runs'", "app: {image: 'sim:exit-3-after-500ms'", StringComparison.Ordinal)
        );

        await cluster.RunAsync("deploy shop --yes --timeout 5m", ExitCode.DeploymentFailed);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(["1 old", "1 old"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_sidecar_that_depends_on_another_starts_as_soon_as_that_is_healthy()
    {
        await using var cluster = await StartAsync(AddSecond("old"));

        await cluster.DeployAsync("shop", AddSecond("new"), "--detach");
        await cluster.AdvanceUntilAsync(() =>
            cluster.RunningContainers("shop_app").Exists(app => app.IsHealthy && app.GetVariable("VERSION") == "new")
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Contains(cluster.RunningContainers("shop_second"), second => second.GetVariable("VERSION") == "new");

        static string AddSecond(string version) =>
            Compose(version, Checked, $"{Dependent}, {Checked}")
                .Replace(
                    "volumes: {data",
                    $$"""
                      second: {image: 'sim:runs', environment: {VERSION: {{version}} }, network_mode: 'service:vpn', depends_on: {app: {condition: service_healthy} } }
                    volumes: {data
                    """,
                    StringComparison.Ordinal
                );
    }

    [Theory]
    [InlineData("deaf", "")]
    [InlineData("new", "x-gantry: {release: {strategy: blue-green, keep_old: 1h} }, deploy: {replicas: 2}")]
    public async Task A_sidecar_can_be_changed_while_the_old_tasks_of_its_service_still_run(string first, string vpn)
    {
        await using var cluster = await StartAsync(Compose("old", vpn));
        await cluster.DeployAsync("shop", Compose(first, vpn), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        await cluster.DeployAsync("shop", Compose(first, vpn, appVersion: "fixed"), "--timeout 2m");

        Assert.All(cluster["one"].GetBackends(8080), backend =>
            Assert.Equal("fixed", Assert.Single(ListApps(cluster, backend!)).GetVariable("VERSION"))
        );
    }

    [Fact]
    public async Task A_blue_green_release_switches_as_soon_as_the_sidecar_has_taken_its_port_along()
    {
        const string BlueGreen = "x-gantry: {release: {strategy: blue-green} }";
        await using var cluster = await StartAsync(Compose("old", BlueGreen, WithData));

        await cluster.DeployAsync("shop", Compose("new", BlueGreen, WithData), "--detach");
        await cluster.AdvanceUntilAsync(() =>
            cluster.RunningContainers("shop_app") is [var app] && app.GetVariable("VERSION") == "new"
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Single(ListApps(cluster, Assert.Single(cluster["one"].GetBackends(8080))!));
    }

    [Fact]
    public async Task A_sidecar_with_data_follows_the_traffic_of_a_blue_green_release()
    {
        const string BlueGreen = "x-gantry: {release: {strategy: blue-green, keep_old: 1h} }";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("old", BlueGreen, WithData));

        await cluster.DeployAsync("shop", Compose("new", BlueGreen, WithData), "--timeout 2m");

        Assert.Equal(2, cluster.RunningContainers("shop_vpn").Count);
        Assert.Single(ListApps(cluster, Assert.Single(cluster["one"].GetBackends(8080))!));
    }

    [Fact]
    public async Task A_sidecar_that_depends_on_a_healthy_service_waits_for_its_own_task()
    {
        await using var cluster = await StartAsync(Compose("old", Checked, Dependent));
        cluster.Stepped += () =>
            Assert.All(cluster.RunningContainers("shop_vpn").Where(vpn => !vpn.IsHealthy), vpn =>
                Assert.Empty(ListApps(cluster, vpn))
            );

        await cluster.RunAsync("service restart shop_vpn");

        Assert.Single(ListApps(cluster, Assert.Single(cluster.RunningContainers("shop_vpn"))));
    }

    [Fact]
    public async Task A_sidecar_that_has_completed_runs_again_for_each_new_task()
    {
        const string Stack = """
            services:
              web: {image: 'sim:runs', environment: {VERSION: old} }
              setup: {image: 'sim:exit-0-after-1s', network_mode: 'service:web', restart: 'no'}
            """;
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Stack);

        await cluster.DeployAsync("shop", Stack.Replace("old", "new", StringComparison.Ordinal));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(2, cluster.History.Where(run => run.Service == "shop_setup").DistinctBy(run => run.Id).Count());
    }

    [Fact]
    public async Task A_forced_drain_ends_although_the_data_of_the_sidecar_stays()
    {
        await using var cluster = await StartAsync(Compose("old", app: WithData));
        await cluster.JoinAsync(cluster.AddMachine());

        await cluster.RunAsync("node drain one --force --detach");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["two"], cluster.RunningContainers().Select(container => container.Node.Name));
    }

    private static async Task<TestCluster> StartAsync(string compose)
    {
        var cluster = await TestCluster.StartAsync();
        cluster.StartedOrEnded += _ => FollowApps(cluster);
        await cluster.DeployAsync("shop", compose);
        return cluster;
    }

    private static string WithSecondPort(string compose) =>
        compose.Replace("'8080:80'", "'8080:80', '8081:81'", StringComparison.Ordinal);

    private static void OpenOnlyFirstPort(TestCluster cluster) =>
        cluster.StartedOrEnded += container =>
            container.Node.Kernel.Ports[container.Details.State.Pid] = new() { Listening = [80] };

    private static void FollowApps(TestCluster cluster)
    {
        foreach (var vpn in cluster.RunningContainers("shop_vpn"))
        {
            var closed = vpn.Node.Kernel.ClosedProcesses;
            if (ListApps(cluster, vpn).Exists(app => app.GetVariable("VERSION") != "deaf"))
                closed.TryRemove(vpn.Details.State.Pid, out _);
            else
                closed[vpn.Details.State.Pid] = true;
        }
    }

    private static List<TestContainer> ListApps(TestCluster cluster, TestContainer vpn) =>
        cluster
            .RunningContainers("shop_app")
            .FindAll(app => app.Details.HostConfig.NetworkMode == $"container:{vpn.Details.Name.TrimStart('/')}");

    private static string Compose(string version, string vpn = "", string app = "", string? appVersion = null) =>
        $$"""
            services:
              vpn: {image: 'sim:runs', environment: {VERSION: {{version}} }, ports: ['8080:80'], {{vpn}} }
              app: {image: 'sim:runs', environment: {VERSION: {{appVersion
                ?? version}} }, network_mode: 'service:vpn', {{app}} }
            volumes: {data: {} }
            """;
}
