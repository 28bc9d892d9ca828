using Gantry.Cli.Output;
using Gantry.Model.Ingress;
using Gantry.Orchestration.Endpoints;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>What a release removes goes last.</summary>
public sealed class RemovalOrderTests
{
    private const string Route = "ingress: {host: shop.test}";
    private const string Old = $"services: {{web: {{image: 'sim:exposes-80', x-gantry: {{ {Route} }} }} }}";

    [Theory]
    [InlineData("app", "shop.test")]
    [InlineData("app", "new.test")]
    [InlineData("web", "new.test")]
    public async Task A_host_is_served_until_its_successor_is(string service, string host)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Old);
        HashSet<int> servedCounts = [];
        cluster.Stepped += () => servedCounts.Add(ListServedHosts(cluster).Count);

        await cluster.DeployAsync("shop", Successor(service, host, "exit-0-after-20s"), "--prune --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        var duringMigration = ListServedHosts(cluster);
        await cluster.RunAsync("deploy shop --prune");

        Assert.Contains("web shop.test", duringMigration);
        Assert.DoesNotContain(0, servedCounts);
        Assert.Equal([$"{service} {host}"], ListServedHosts(cluster));
        Assert.Equal($"shop_{service}", Assert.Single(cluster.RunningContainers()).Service);
    }

    [Theory]
    [InlineData("exit-1-after-5s", "v2")]
    [InlineData("exit-0", "exit-1-after-500ms")]
    [InlineData("exit-0", "exit-1-after-8s")]
    public async Task A_failed_release_leaves_the_container_and_the_route_that_it_would_have_removed(
        string migration,
        string behaviour
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Old);
        var before = cluster.ListContainerIds();
        HashSet<int> servedCounts = [];
        cluster.Stepped += () => servedCounts.Add(ListServedHosts(cluster).Count);

        await cluster.DeployAsync(
            "shop",
            Successor("app", "shop.test", migration, behaviour),
            "--prune",
            ExitCode.DeploymentFailed
        );

        Assert.Equal(before, cluster.ListContainerIds());
        Assert.Equal([1], servedCounts);
        Assert.Equal(["web shop.test"], ListServedHosts(cluster));
    }

    [Fact]
    public async Task A_variable_that_is_set_meanwhile_does_not_bring_the_service_back()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Old);
        await cluster.DeployAsync("shop", Successor("app", "shop.test", "exit-0-after-20s"), "--prune --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await cluster.RunAsync("env set -p shop X=1");

        Assert.Equal("shop_app", Assert.Single(cluster.RunningContainers()).Service);
    }

    [Theory]
    [InlineData("volumes: ['data:/data']")]
    [InlineData("volumes: ['/srv/data:/data']")]
    [InlineData("ports: [{target: 80, published: 8080, mode: host}]")]
    [InlineData("deploy: {resources: {reservations: {cpus: '3'}}}")]
    public async Task A_service_that_has_what_its_successor_needs_stops_first(string settings)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("web"));
        var most = 0;
        cluster.Stepped += () => most = Math.Max(most, cluster.RunningContainers().Count);

        await cluster.DeployAsync("shop", Compose("app"), "--prune");

        Assert.Equal((1, "shop_app"), (most, Assert.Single(cluster.RunningContainers()).Service));

        string Compose(string name) =>
            $"services: {{ {name}: {{image: 'sim:stops-after-2s', {settings} }} }}\nvolumes: {{data: {{}} }}";
    }

    [Fact]
    public async Task Requests_wait_while_a_service_with_a_volume_is_renamed()
    {
        const string WithVolume =
            $"services: {{web: {{image: 'sim:exposes-80.healthy-after-3s', volumes: ['data:/data'], x-gantry: {{ {Route} }} }} }}\nvolumes: {{data: {{}} }}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", WithVolume);
        HashSet<bool> seen = [];
        cluster.Stepped += () => seen.Add(ListIngressServices(cluster).Any(service => service.ExpectsTask));

        await cluster.DeployAsync("shop", WithVolume.Replace("web:", "app:", StringComparison.Ordinal));

        Assert.Equal([true], seen);
    }

    [Fact]
    public async Task A_renamed_database_gets_its_name_back_when_the_migration_fails()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("db", "exit-0"));

        await cluster.DeployAsync("shop", Compose("database", "exit-1-after-5s"), exitCode: ExitCode.DeploymentFailed);

        Assert.Equal("shop_db", Assert.Single(cluster.RunningContainers()).Service);

        static string Compose(string name, string migration) =>
            $$$"""
                services:
                  {{{name}}}: {image: 'sim:runs', volumes: ['data:/data']}
                  migrate: {image: 'sim:{{{migration}}}', restart: 'no', depends_on: [{{{name}}}]}
                  seed: {image: 'sim:exit-0', restart: 'no', depends_on: {migrate: {condition: service_completed_successfully}} }
                volumes: {data: {}}
                """;
    }

    [Fact]
    public async Task A_host_that_another_stack_takes_meanwhile_is_served_by_that_one_alone()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Old);
        await cluster.DeployAsync("shop", Successor("app", "new.test", "exit-0-after-1m"), "--prune --detach");

        await cluster.DeployAsync("blog", Old.Replace("web:", "blog:", StringComparison.Ordinal));

        Assert.Equal(["blog shop.test"], ListServedHosts(cluster));
    }

    private static string Successor(string service, string host, string migration, string behaviour = "v2") =>
        $$$"""
            services:
              migrate: {image: 'sim:{{{migration}}}', restart: 'no'}
              {{{service}}}:
                image: sim:exposes-80.{{{behaviour}}}
                environment: {X: '${X:-0}'}
                depends_on: {migrate: {condition: service_completed_successfully}}
                x-gantry: {ingress: {host: {{{host}}}, port: 80}}
            """;

    private static IReadOnlyList<IngressBackendService> ListIngressServices(TestCluster cluster)
    {
        var state = cluster.Nodes[0].State!;
        return ServiceRoutingTables.Build(state).Ingress.GetForNode(state.Nodes.Single().Id).Services;
    }

    /// <summary>Returns the hosts for which the ingress has a task, each after its service.</summary>
    private static List<string> ListServedHosts(TestCluster cluster)
    {
        var services = ListIngressServices(cluster);
        return
        [
            .. from service in services
            where service.Backends.Count > 0
            from host in service
                .Routes.Where(route => route.Port == 80 || service.EarlierPorts is not null)
                .SelectMany(route => route.Hosts)
            select $"{service.Service} {host}",
        ];
    }
}
