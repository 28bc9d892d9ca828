using System.Text.Json.Nodes;
using Gantry.Cli.Output;
using Gantry.Compose.Importing;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Provisioning;

namespace Gantry.SimulatedTests.Stacks;

/// <summary><c>gantry import swarm</c> of a database on node three. Node two has an old copy of its volume.</summary>
public sealed class SwarmImportTests
{
    private const string Import = "import swarm shop --node two --yes";

    private const string Service = """
        {
          "Name": "shop_db",
          "Labels": {"com.docker.stack.namespace": "shop"},
          "Mode": {"Replicated": {"Replicas": 1}},
          "EndpointSpec": {"Ports": [{"Protocol": "tcp", "PublishedPort": 5432, "TargetPort": 5432}]},
          "TaskTemplate": {
            "ContainerSpec": {"Image": "db:1", "Mounts": [{"Type": "volume", "Source": "shop_data", "Target": "/data"}]}
          }
        }
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_import_takes_over_the_port_and_the_current_copy_and_an_undo_returns_to_it()
    {
        await using var cluster = await StartAsync();

        await cluster.RunAsync(Import);
        await cluster.AdvanceUntilAsync(() => cluster["one"].GetBackends(5432).Count > 0);

        Assert.Equal("current", ReadTable(Assert.Single(cluster["one"].GetBackends(5432))!));
        Assert.False(PublishesInSwarm(cluster));

        await cluster.RunAsync($"{Import} --undo");

        AssertRunsInSwarm(cluster);
    }

    [Fact]
    public async Task A_cancelled_import_starts_the_service_again_only_after_its_old_task_has_stopped()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync($"{Import} --detach");
        await cluster.AdvanceUntilAsync(() => !PublishesInSwarm(cluster));

        await cluster.RunAsync("operation cancel 1");
        await cluster.RunAsync("operation logs --follow 2");

        AssertRunsInSwarm(cluster);
    }

    [Fact]
    public async Task A_service_is_not_imported_while_Gantry_is_down_on_its_node()
    {
        await using var cluster = await StartAsync();
        cluster["three"].Kill();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        var refused = await cluster.RunAsync(Import, ExitCode.Validation);

        Assert.Contains("It runs on three", refused.Error, StringComparison.Ordinal);
        AssertRunsInSwarm(cluster);
    }

    [Fact]
    public async Task A_database_keeps_the_hostname_that_its_data_knows()
    {
        await using var cluster = await StartAsync();
        var original = cluster.RunningContainers().Single();

        await cluster.RunAsync(Import);
        await cluster.RunAsync("service restart shop_db");

        Assert.Equal(original.Id[..12], cluster.RunningContainers().Single().Details.Config.Hostname);
    }

    private static void AssertRunsInSwarm(TestCluster cluster)
    {
        var container = Assert.Single(cluster.RunningContainers());
        Assert.NotNull(container.GetLabel(SwarmStackReader.ServiceIdLabel));
        Assert.Equal(("current", true), (ReadTable(container), PublishesInSwarm(cluster)));
    }

    private static string ReadTable(TestContainer container) => File.ReadAllText(container.GetPath("table"));

    private static bool PublishesInSwarm(TestCluster cluster) =>
        cluster["two"].Engine.Swarm!.ServiceSpec["EndpointSpec"]!["Ports"] is not null;

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        var (two, three) = (cluster.AddMachine(), cluster.AddMachine());
        var swarm = new SimulatedSwarm([two.Engine, three.Engine], JsonNode.Parse(Service)!);
        foreach (var (node, table) in new[] { (two, "old"), (three, "current") })
        {
            node.Settings = node.Settings with { Provisioning = new ProvisioningSettings(node.Settings.DataDirectory) };
            node.Engine.Swarm = swarm;
            node.Engine.AddLocalImage("db:1", new SimulatedImage { StopsAfter = TimeSpan.FromSeconds(5) });
            await node.Engine.Volumes.CreateAsync(new CreateVolumeRequest("shop_data"), Ct);
            await File.WriteAllTextAsync(node.GetVolumePath("shop_data", "table"), table, Ct);
            await cluster.JoinAsync(node);
        }

        await swarm.StartTaskAsync(three.Engine, Ct);
        cluster.Stepped += () => Assert.InRange(cluster.RunningContainers().Count, 0, 1);
        return cluster;
    }
}
