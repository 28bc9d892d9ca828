using System.Text.Json.Nodes;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Provisioning;

namespace Gantry.SimulatedTests.Stacks;

/// <summary><c>gantry import compose</c> of a database, which must never run twice on its volume.</summary>
public sealed class ComposeImportTests
{
    private const string Import = "import compose shop --node two --yes";
    private const string OldName = "/shop-db-1";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_import_takes_the_volume_over_and_an_undo_hands_it_back()
    {
        await using var cluster = await StartAsync();

        await cluster.RunAsync(Import);

        var task = Assert.Single(cluster.RunningContainers("shop_db"));
        Assert.Equal(
            ("orders", "live"),
            (await File.ReadAllTextAsync(task.GetPath("table"), Ct), task.GetVariable("MODE"))
        );
        Assert.Equal((false, "no"), DescribeOldContainer(cluster));
        await cluster.RunAsync($"{Import} --undo");
        Assert.Equal((true, "always"), DescribeOldContainer(cluster));
    }

    [Fact]
    public async Task An_import_whose_task_fails_starts_the_old_container_again()
    {
        var containers = 0;
        await using var cluster = await StartAsync(
            new SimulatedImage
            {
                ByEnvironment = _ => SimulatedImage.FromReference(containers++ == 0 ? "sim:runs" : "sim:exit-1")!,
            }
        );

        var failed = await cluster.RunAsync(Import, ExitCode.Error);

        Assert.Contains("The old services run as before", failed.Error, StringComparison.Ordinal);
        Assert.Equal((true, "always"), DescribeOldContainer(cluster));
        Assert.Empty((await cluster.RunAsync("stack ls -q")).Out);
        Assert.True(File.Exists(cluster["two"].GetVolumePath("shop_data", "table")));
    }

    [Fact]
    public async Task An_import_that_is_cancelled_while_the_old_container_stops_starts_it_again()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync($"{Import} --detach");
        await cluster.AdvanceUntilAsync(() => DescribeOldContainer(cluster) is (true, "no"));

        await cluster.RunAsync("operation cancel 1");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Equal((true, "always"), DescribeOldContainer(cluster));
    }

    [Theory]
    [InlineData("one")]
    [InlineData("two")]
    public async Task An_import_continues_after_the_manager_or_the_worker_was_killed(string node)
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync($"{Import} --detach");
        await cluster.AdvanceUntilAsync(() => DescribeOldContainer(cluster) is (true, "no"));

        cluster[node].Kill();
        await cluster[node].StartAsync();
        await cluster.RunAsync("operation logs --follow 1");

        Assert.True(File.Exists(Assert.Single(cluster.RunningContainers("shop_db")).GetPath("table")));
    }

    private static (bool IsRunning, string? RestartPolicy) DescribeOldContainer(TestCluster cluster)
    {
        var container = cluster["two"].Engine.ListContainers().Single(container => container.Name == OldName);
        return (container.State.Running, container.HostConfig.RestartPolicy?.Name);
    }

    /// <summary>Starts the database on node two, as <c>docker compose up</c> would.</summary>
    private static async Task<TestCluster> StartAsync(SimulatedImage? image = null)
    {
        var cluster = await TestCluster.StartAsync();
        var node = cluster.AddMachine();
        node.Settings = node.Settings with { Provisioning = new ProvisioningSettings(node.Settings.DataDirectory) };
        node.Engine.AddLocalImage("db:1", image ?? new SimulatedImage { StopsAfter = TimeSpan.FromSeconds(5) });
        var request = new CreateContainerRequest
        {
            Image = "db:1",
            Env = ["MODE=live"],
            Labels = new Dictionary<string, string>
            {
                ["com.docker.compose.project"] = "shop",
                ["com.docker.compose.service"] = "db",
            },
            HostConfig = new HostConfig { NetworkMode = "none", Binds = ["shop_data:/data"] },
        };
        var id = (await node.Engine.Containers.CreateAsync(OldName[1..], request, platform: null, Ct)).Id;
        await node.Engine.Json.PostAsync(
            "update",
            EngineApiPath.FromSegments("containers", id, "update"),
            JsonNode.Parse("""{"RestartPolicy":{"Name":"always"}}"""),
            Ct
        );
        await node.Engine.Containers.StartAsync(id, Ct);
        await File.WriteAllTextAsync(node.GetVolumePath("shop_data", "table"), "orders", Ct);
        await cluster.JoinAsync(node);
        cluster.Stepped += () => Assert.InRange(cluster.RunningContainers().Count, 0, 1);
        return cluster;
    }
}
