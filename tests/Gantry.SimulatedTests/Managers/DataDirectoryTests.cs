using Gantry.Backup.Archive;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Nodes whose data directory was copied, set back, restored from a backup, or locked.</summary>
public sealed class DataDirectoryTests
{
    private const string Web =
        "services: {web: {image: 'sim:runs', environment: [V], deploy: {placement: {constraints: [node.name == two]}}}}";

    [Fact]
    public async Task A_cloned_machine_is_refused_with_instructions_and_can_then_join_with_a_key_of_its_own()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var (original, clone) = (cluster["two"], cluster["three"]);

        clone.ReplaceDataDirectory(original.CopyDataDirectory());
        await clone.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Contains(
            $"{original.Address} is connected, so {clone.Address} was rejected",
            string.Concat(clone.Log),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("Connection to the manager lost", string.Concat(original.Log), StringComparison.Ordinal);
        await clone.StopAsync();
        File.Delete(Path.Combine(clone.Settings.DataDirectory, "node.key"));
        File.Delete(Path.Combine(clone.Settings.DataDirectory, "node.json"));
        await cluster.JoinAsync(clone, "--replace three");
        var ready = (await cluster.ListAsync<NodeItem>("node ls")).Where(node => node.State == NodeState.Ready);
        Assert.Equal(["one", "three", "two"], ready.Select(node => node.Name).Order());
    }

    [Fact]
    public async Task A_cloned_machine_that_reaches_no_manager_stays_out_of_the_mesh()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var clone = cluster["three"];
        clone.PowerOff();
        clone.ReplaceDataDirectory(cluster["two"].CopyDataDirectory());
        clone.Disconnect(cluster["one"]);

        await clone.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.False(clone.Kernel.IsInMesh);
    }

    [Fact]
    public async Task A_clone_that_advertises_the_address_of_its_original_stays_out_of_the_mesh()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var node = cluster["two"];
        node.PowerOff();
        node.InterfaceAddress = "192.0.2.9";
        node.Disconnect(cluster["one"]);

        await node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.False(node.Kernel.IsInMesh);

        // Without an original, it is a machine behind NAT that got another address.
        node.Reconnect(cluster["one"]);
        await cluster.AdvanceUntilAsync(() => node.Kernel.IsInMesh);
    }

    [Fact]
    public async Task A_data_directory_that_cannot_be_written_is_a_condition_until_it_can()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        var path = $"{cluster["two"].Settings.DataDirectory}/routes.json";
        File.Delete(path);
        Directory.CreateDirectory(path);

        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs', deploy: {mode: global}}}");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Matches("two +disk_unwritable .* seconds ago", (await cluster.TryRunAsync("conditions")).Out);

        Directory.Delete(path);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_manager_that_was_set_back_replaces_a_task_that_has_ended_since_and_can_remove_its_stack()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Web);
        var copy = cluster["one"].CopyDataDirectory();
        cluster.Client["V"] = "2";
        await cluster.DeployAsync("shop", Web);
        var seen = cluster.History.Select(container => container.Id).ToList();

        cluster["one"].ReplaceDataDirectory(copy);
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        await cluster.RunAsync("cluster confirm-restore --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.DoesNotContain(Assert.Single(cluster.ListContainerIds()), seen);
        Assert.Single(await cluster.ListAsync<TaskItem>("ps shop"), task => task.InService);
        await cluster.RunAsync("stack rm shop --yes");
        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task A_restored_manager_keeps_newer_containers_until_the_restore_is_confirmed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Web);
        var backup = await cluster.BackUpAsync();
        await cluster.DeployAsync("newer", Web);
        cluster.History.Clear();

        await cluster["one"].StopAsync();
        await cluster["one"].StartAsync(backup);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Empty(cluster.History);
        await cluster.RunAsync("cluster confirm-restore --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["newer_web"], cluster.History.Select(ended => ended.Service));
    }

    [Fact]
    public async Task Containers_keep_running_while_operations_that_need_secrets_wait_for_the_passphrase()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs', configs: [conf]}}\nconfigs: {conf: {content: hello}}"
        );
        var (node, before) = (cluster["one"], cluster.ListContainerIds());
        foreach (var passphrase in (string?[])["open sesame", null])
        {
            await node.StopAsync();
            node.Settings = node.Settings with { SecretsPassphrase = passphrase };
            await node.StartAsync();
        }

        foreach (var command in (string[])["config inspect shop_conf", "secret set key --generate 8"])
            Assert.Contains(
                "gantry unlock",
                (await cluster.RunAsync(command, ExitCode.Error)).Error,
                StringComparison.Ordinal
            );
        await cluster.RunAsync("service restart shop_web --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Contains(await cluster.ListAsync<TaskItem>("ps shop"), task =>
            task.Observed.Message.Contains("gantry unlock", StringComparison.Ordinal)
        );
        Assert.Equal(before, cluster.ListContainerIds());
        Assert.InRange(node.Log.Count(line => line.EndsWith("retrying", StringComparison.Ordinal)), 1, 20);

        cluster.Client.Input = "open";
        Assert.Contains(
            "Wrong passphrase",
            (await cluster.RunAsync("unlock --passphrase-stdin", ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        cluster.Client.Input = "open sesame";
        await cluster.RunAsync("unlock --passphrase-stdin");
        await cluster.AdvanceUntilAsync(() => cluster.ListContainerIds() is [var only] && only != before[0]);
    }

    [Fact]
    public async Task During_a_hold_only_the_tasks_that_their_nodes_report_count_as_running()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("blog", Web);
        await cluster.DeployAsync("shop", Web);
        var backup = await cluster.BackUpAsync();
        await cluster.RunAsync("stack rm shop --yes");

        await cluster["one"].StopAsync();
        await cluster["one"].StartAsync(backup);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(
            [("running", 1), ("degraded", 0)],
            (await cluster.ListAsync<ServiceItem>("service ls")).Select(web => (web.State, web.InService))
        );
        Assert.Equal("unknown", (await cluster.ListAsync<TaskItem>("ps shop")).Single().State);
        Assert.Equal(
            ["restore_pending cluster Restored", "service_degraded shop_web Restored"],
            await cluster.ListConditionsAsync()
        );
        var explanation = await cluster.GetAsync<Explanation>("explain shop_web");
        Assert.Contains("confirm the restore", explanation.Fix, StringComparison.Ordinal);
        Assert.DoesNotContain(explanation.Facts, fact => fact.Name == "ready");
    }

    [Fact]
    public async Task A_machine_on_which_a_backup_is_restored_takes_the_place_of_the_manager_with_its_name()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        cluster.WriteFile("key", (await cluster.RunAsync("backup key")).Out);
        var backup = await cluster.BackUpAsync();
        foreach (var node in cluster.Nodes)
            node.PowerOff();

        var machine = cluster.AddMachine();
        machine.Settings = machine.Settings with { Name = "three" };
        await machine.StartAsync(backup, RecoveryKey.ReadFile(cluster.GetClientPath("key")));

        Assert.Equal("three", (await cluster.GetAsync<ClusterStatus>("cluster status")).Manager);
    }

    [Fact]
    public async Task A_node_that_has_not_reported_since_a_restore_is_never_shown_as_ready()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var backup = await cluster.BackUpAsync();
        cluster["two"].PowerOff();

        await cluster["one"].StopAsync();
        await cluster["one"].StartAsync(backup);

        Assert.Equal(NodeState.Suspected, (await GetNodeAsync()).State);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Contains("no tasks are replaced", (await GetNodeAsync()).Problem, StringComparison.Ordinal);

        async Task<NodeItem> GetNodeAsync() =>
            (await cluster.ListAsync<NodeItem>("node ls")).Single(node => node.Name == "two");
    }
}
