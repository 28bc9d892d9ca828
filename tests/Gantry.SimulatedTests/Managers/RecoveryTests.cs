using System.Runtime.CompilerServices;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Nodes;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Managers;

/// <summary>The ways back in docs/recovery.md.</summary>
public sealed class RecoveryTests
{
    private const string Web = "services: {web: {image: 'sim:v1', ports: ['8080:80'], deploy: {replicas: 3}}}";
    private const string Database =
        "services: {db: {image: 'sim:v1', volumes: ['data:/d'], deploy: {placement: {constraints: [node.name == two]}}}}\nvolumes: {data: {}}";

    [Fact]
    public async Task After_the_loss_of_the_quorum_the_last_manager_runs_all_tasks()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Web);
        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));
        Assert.Contains("quorum_lost cluster NoLeader", await cluster.ListConditionsAsync());

        Assert.Contains(
            "former managers three, two",
            await FollowAsync(cluster, "Most managers are lost"),
            StringComparison.Ordinal
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal([true, true, true], cluster["one"].GetBackends(8080).Select(backend => backend?.IsHealthy));
    }

    [Fact]
    public async Task Tasks_are_replaced_when_most_workers_are_declared_lost()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Web);
        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));

        await FollowAsync(cluster, "Find out what is wrong");
        await FollowAsync(cluster, "Most nodes are suspected");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(3, cluster.RunningContainers().Count);
    }

    [Theory]
    [InlineData(1, 1, false)]
    [InlineData(1, 1, true)]
    [InlineData(2, 1, false)]
    [InlineData(2, 1, true)]
    [InlineData(4, 3, false)]
    [InlineData(4, 3, true)]
    public async Task Managers_that_were_set_back_change_no_container_until_that_is_confirmed(
        int nodes,
        int managers,
        bool isRebooted
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes, managers);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        var database = Database.Replace("two", cluster.Nodes[^1].Name, StringComparison.Ordinal);
        await cluster.DeployAsync("shop", database);
        var copies = cluster.Nodes.Take(managers).ToDictionary(node => node, node => node.CopyDataDirectory());
        await cluster.DeployAsync("shop", database.Replace("v1", "v2", StringComparison.Ordinal));
        await cluster.DeployAsync("newer", database);

        foreach (var (node, copy) in copies)
        {
            if (isRebooted)
                node.PowerOff();
            node.ReplaceDataDirectory(copy);
        }

        cluster.History.Clear();
        foreach (var node in copies.Keys)
            await node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(80));

        Assert.Empty(cluster.History);
        Assert.Equal(["restore_pending cluster"], alerts.Keys);
        await FollowAsync(cluster, "A manager was set back");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("sim:v1", cluster.RunningContainers().Single().Details.Config.Image);
        Assert.Empty(alerts.Open);

        await cluster["one"].StopAsync();
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_rebuilt_machine_takes_the_place_of_its_node_and_the_old_one_stops_its_containers(int managers)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers);
        await cluster.DeployAsync("shop", Database);
        var (old, rebuilt) = (cluster["two"], cluster.AddMachine());
        cluster.AddImage("web", _ => new SimulatedImage());
        await cluster.DeployAsync(
            "site",
            "services: {web: {image: web, deploy: {placement: {constraints: [node.name == two]}}}}"
        );

        await cluster.RunAsync("node token create --replace two", ExitCode.Error);
        old.Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        rebuilt.Settings = rebuilt.Settings with { Name = "two" };
        Assert.Contains(
            "--replace two",
            (await Assert.ThrowsAsync<NodeException>(() => cluster.JoinAsync(rebuilt))).Message,
            StringComparison.Ordinal
        );

        Assert.True(
            EncodedJoinToken.TryParse(
                (await FollowAsync(cluster, "A machine is lost or was rebuilt")).Split(' ')[^1].Trim(),
                out var token
            )
        );
        (rebuilt.Settings, rebuilt.JoinsAsManager) = (rebuilt.Settings with { JoinToken = token }, managers > 1);
        await rebuilt.StartAsync();
        old.Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(
            [(rebuilt, "site_web")],
            cluster.RunningContainers().Select(container => (container.Node, container.Service))
        );
        Assert.Contains("volume_unavailable shop_data DataInDoubt", await cluster.ListConditionsAsync());
        Assert.Equal(
            managers,
            (await cluster.GetAsync<ClusterStatus>("cluster status")).Managers.Count(manager => manager.IsReachable)
        );
        Assert.True(Directory.Exists(old.GetVolumePath("shop_data", "")));
    }

    [Theory]
    [InlineData("--replace two")]
    [InlineData("")]
    public async Task A_machine_that_has_lost_its_data_directory_keeps_its_volume_and_its_mesh_interface(string options)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Database);
        cluster.RunningContainers().Single().WriteFile("/d/rows", "orders");
        await cluster["two"].StopAsync();
        Directory.Delete(cluster["two"].Settings.DataDirectory, recursive: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        if (options == "")
            await cluster.RunAsync("node rm two --force");

        await cluster.JoinAsync(cluster["two"], options);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        if (options == "")
        {
            var volume = (await cluster.ListAsync<VolumeItem>("volume ls")).Single();
            Assert.Empty(volume.StaleNodes);
            await cluster.RunAsync($"{volume.Conditions.Single().Fix.Split(": gantry ")[^1]} --yes");
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal("orders", cluster.RunningContainers().Single().ReadFile("/d/rows"));
        Assert.Single(cluster["two"].Kernel.MeshInterfaces);
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_removed_worker_stops_its_containers()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Web);

        await cluster.RunAsync("node rm two --force");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(["one", "one", "one"], cluster.RunningContainers().Select(container => container.Node.Name));
    }

    [Fact]
    public async Task A_node_is_renamed_unless_a_constraint_names_it()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Database);

        await FollowAsync(cluster, "A node has the wrong name");
        await cluster.RunAsync("node update two --name other", ExitCode.Error);
        await cluster.RunAsync("node update one --name two", ExitCode.Error);
        await cluster["three"].StopAsync();
        await cluster["three"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Equal(["db1", "one", "two"], (await cluster.ListAsync<NodeItem>("node ls")).Select(node => node.Name));
    }

    [Fact]
    public async Task A_refused_clone_stays_out_while_the_original_is_away_and_everything_restarts()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        // The copy must contain the saved mesh.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var (original, clone) = (cluster["two"], cluster.AddMachine());
        clone.Settings = clone.Settings with { Join = original.Settings.Join };
        clone.ReplaceDataDirectory(original.CopyDataDirectory());
        await clone.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await original.StopAsync();
        foreach (var node in (TestNode[])[clone, cluster["one"]])
        {
            node.Kill();
            await node.StartAsync();
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(
            ["node_down two Unreachable", "node_cloned two DuplicateKey"],
            await cluster.ListConditionsAsync()
        );

        Assert.False(clone.Kernel.IsInMesh);
        await FollowAsync(cluster, "A machine was cloned");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(await cluster.ListConditionsAsync());
        Assert.Equal(clone.Address, (await cluster.GetAsync<NodeItem>("node inspect two")).Address);
        Assert.True(clone.Kernel.IsInMesh);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_cluster_returns_by_itself_after_a_hundred_days_without_power(int managers)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4, managers);
        await cluster.DeployAsync("shop", Web);
        foreach (var node in cluster.Nodes)
            node.PowerOff();
        await cluster.SkipAsync(TimeSpan.FromDays(100));

        foreach (var node in cluster.Nodes.Reverse())
            await node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Empty(await cluster.ListConditionsAsync());
        Assert.Equal(3, cluster.RunningContainers().Count);
    }

    [Theory]
    [InlineData("one", 1)]
    [InlineData("three", 1)]
    [InlineData("three", 3)]
    public async Task A_node_that_was_started_once_with_its_clock_far_ahead_returns(string name, int managers)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers);

        foreach (var days in (int[])[100, 0])
        {
            await cluster[name].StopAsync();
            cluster[name].Clock.Skew = TimeSpan.FromDays(days);
            await cluster[name].StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        }

        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Schedules_follow_the_machine_after_its_clock_was_hours_ahead()
    {
        await using var cluster = await TestCluster.StartAsync();
        var due = cluster.Time.Clock.GetUtcNow().AddMinutes(3);
        cluster["one"].Clock.Skew = TimeSpan.FromHours(10);
        await cluster.DeployAsync(
            "shop",
            $"services:\n  report:\n    image: sim:exit-0\n    x-gantry: {{cron: {{schedule: '{due.Minute} {due.Hour} * * *'}}}}"
        );

        cluster["one"].Clock.Skew = TimeSpan.Zero;
        await cluster.AdvanceUntilAsync(() => !cluster.History.IsEmpty);

        Assert.Equal(due.Minute, cluster.Time.Clock.GetUtcNow().Minute);
        Assert.Equal(["clock_ahead cluster ClockWasSet"], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Two_managers_that_have_changed_their_addresses_survive_the_loss_of_the_third()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4, managers: 3);
        foreach (var node in (TestNode[])[cluster["two"], cluster["three"]])
        {
            node.PowerOff();
            node.Settings = node.Settings with { Advertise = $"{node.Address}0" };
            await node.StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        }

        cluster["one"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        await cluster.DeployAsync("shop", Web);
        Assert.Equal(3, cluster.RunningContainers().DistinctBy(container => container.Node).Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lost_quorum_is_resolved_once_after_a_restart_or_a_recovery(bool isRecovered)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        Assert.Equal(["quorum_lost one"], alerts.Keys);

        if (isRecovered)
        {
            await FollowAsync(cluster, "Most managers are lost");
        }
        else
        {
            cluster["one"].Kill();
            await cluster["one"].StartAsync();
            await cluster["two"].StartAsync();
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(
            [false, true],
            alerts.Messages.Where(message => message.Alert.Subject == "one").Select(message => message.IsResolved)
        );
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public async Task After_a_deploy_during_the_hold_the_old_version_never_starts_on_the_new_data(
        int exitCode,
        bool isNodeLate
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose("v1", 0));
        var copy = cluster["one"].CopyDataDirectory();
        await cluster.DeployAsync("shop", Compose("v2", 0));
        cluster["two"].PowerOff();
        cluster["one"].ReplaceDataDirectory(copy);
        await cluster["one"].StartAsync();
        if (!isNodeLate)
            await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        cluster.History.Clear();

        await cluster.DeployAsync("shop", Compose("v2", exitCode), "--detach");
        var status = await cluster.RunAsync("cluster status");
        await cluster.RunAsync("cluster confirm-restore --force --yes");
        if (isNodeLate)
            await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.DoesNotContain(cluster.History, container => container.Details.Config.Image == "sim:v1");
        Assert.Equal(exitCode == 0, cluster.RunningContainers("shop_db") is [_]);
        Assert.DoesNotContain("sim:v1", status.Out, StringComparison.Ordinal);

        static string Compose(string version, int exitCode) =>
            $$"""
                services:
                  init: {image: 'sim:exit-{{exitCode}}-after-5s', restart: 'no', environment: [V={{version}}]}
                  db:
                    image: sim:{{version}}
                    deploy:
                      placement: {constraints: [node.name == two]}
                    volumes: ['data:/d']
                    depends_on:
                      init: {condition: service_completed_successfully}
                volumes:
                  data:
                """;
    }

    [Theory]
    [InlineData("sim:v1", "data:/var/lib/mysql", "", true)]
    [InlineData("sim:v1", "/srv/data:/var/lib/mysql", "has shop_data in the backup", false)]
    [InlineData("sim:v2", "data:/var/lib/mysql", "may not be able to read", false)]
    public async Task A_restored_manager_leaves_a_stack_stopped_whose_storage_or_database_has_changed(
        string image,
        string mount,
        string reason,
        bool starts
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Compose("sim:v1", "data:/var/lib/mysql", "old"));
        var copy = cluster["one"].CopyDataDirectory();
        await cluster.DeployAsync("shop", Compose(image, mount, "new"), "--allow-empty-volumes");
        await cluster["one"].StopAsync();
        cluster["one"].ReplaceDataDirectory(copy);
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        cluster.History.Clear();

        var status = await cluster.RunAsync("cluster status");
        await cluster.RunAsync("cluster confirm-restore --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Contains(reason, status.Out, StringComparison.Ordinal);
        Assert.Equal(starts, cluster.History.Any(container => container.GetVariable("V") == "old"));
        await cluster.DeployAsync("shop", Compose(image, mount, "new"), "--allow-empty-volumes");

        static string Compose(string image, string mount, string version) =>
            $$"""
                services:
                  db:
                    image: {{image}}
                    environment: [V={{version}}]
                    volumes: ['{{mount}}']
                    deploy: {placement: {constraints: [node.name == two]} }
                volumes:
                  data:
                """;
    }

    [Fact]
    public async Task The_clone_of_a_manager_does_not_take_its_address()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        var (original, clone) = (cluster["two"], cluster.AddMachine());
        clone.Settings = clone.Settings with { Join = original.Settings.Join };
        clone.ReplaceDataDirectory(original.CopyDataDirectory());

        await clone.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        original.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Contains("node_cloned two DuplicateKey", await cluster.ListConditionsAsync());
        Assert.DoesNotContain("has moved", (await cluster.RunAsync("events")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_token_for_a_lost_manager_is_for_a_manager_too()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        await cluster.RunAsync("node token create --replace two");

        var second = await cluster.RunAsync("node token create --replace two");

        Assert.Contains("gantry server --join", second.Out, StringComparison.Ordinal);
    }

    /// <summary>Runs the commands of a section of the recovery guide.</summary>
    /// <returns>The output of the last one.</returns>
    private static async Task<string> FollowAsync(
        TestCluster cluster,
        string heading,
        [CallerFilePath] string here = ""
    )
    {
        var lines = await File.ReadAllLinesAsync(
            Path.GetFullPath("../../../../docs/recovery.md", here),
            TestContext.Current.CancellationToken
        );
        var section = lines
            .SkipWhile(line => line != $"## {heading}")
            .Skip(1)
            .TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal));
        List<string> outputs = [];
        foreach (var line in section.Where(line => line.StartsWith("gantry ", StringComparison.Ordinal)))
            outputs.Add((await cluster.RunAsync(line["gantry ".Length..])).Out);
        return outputs[^1];
    }
}
