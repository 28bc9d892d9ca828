using System.Net;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class NodeNetworkProvisionerTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_range_and_gateway_of_an_external_network_come_from_the_engine()
    {
        await MakeAsync("ext", "10.55.77.0/24", "10.55.77.9");
        _worker.Node.Networks.Assign([External("ext")]);

        await _worker.Node.Networks.EnsureAsync("ext", mustBePlain: false, Ct);

        Assert.Equal(new ExternalNetworkSubnet("10.55.77.0/24", "10.55.77.9"), _worker.Learned["ext"]);
        Assert.Equal(IPAddress.Parse("10.55.77.9"), _worker.Node.Networks.FindGateway("ext"));
    }

    [Fact]
    public async Task A_recreated_external_network_is_inspected_again()
    {
        await MakeAsync("ext", "10.55.77.0/24", "10.55.77.1");
        _worker.Node.Networks.Assign([External("ext")]);
        await _worker.Node.Networks.InspectExternalNetworksAsync(Ct);

        await _worker.Engine.Networks.RemoveAsync("ext", Ct);
        await _worker.Node.Networks.InspectExternalNetworksAsync(Ct);
        Assert.Empty(_worker.Learned);

        await MakeAsync("ext", "10.55.78.0/24", "10.55.78.1");
        await _worker.Node.Networks.EnsureAsync("ext", mustBePlain: false, Ct);
        Assert.Equal("10.55.78.0/24", _worker.Learned["ext"].Subnet);
    }

    [Fact]
    public async Task An_overlay_network_is_created_as_a_bridge_but_reported_as_declared()
    {
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new NetworkSpec("shop_default") { Driver = "overlay" }, "shop", "10.128.0.0/25", []),
        ]);

        await _worker.Node.Networks.EnsureAsync("shop_default", mustBePlain: false, Ct);

        Assert.Equal("bridge", (await _worker.Engine.Networks.InspectAsync("shop_default", Ct)).Driver);
        Assert.Equal("overlay", Assert.Single((await _worker.Node.Networks.GetInventoryAsync(Ct)).Created).Driver);
    }

    /// <summary>
    /// coolify#1764: <c>docker system prune</c> removes the networks of a stopped stack, and of a job between its runs.
    /// </summary>
    [Fact]
    public async Task A_network_that_somebody_removed_is_created_again_for_the_next_task()
    {
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []),
        ]);
        await _worker.Node.Networks.EnsureAsync("shop_default", mustBePlain: false, Ct);
        await _worker.Engine.Networks.RemoveAsync("shop_default", Ct);

        await _worker.Node.Networks.EnsureAsync("shop_default", mustBePlain: false, Ct);

        Assert.Contains(await _worker.Engine.Networks.ListAsync(EngineObjectFilter.None, Ct), n =>
            n.Name == "shop_default"
        );
    }

    /// <summary>The engine completes a call even if the caller has exited, as happens when a worker restarts.</summary>
    [Fact]
    public async Task A_task_does_not_fail_for_a_network_that_an_earlier_request_has_just_created()
    {
        var network = new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []);
        _worker.Engine.Gate.Fault = call =>
        {
            if (call == new EngineCallDescription("create network", "shop_default"))
            {
                _worker.Engine.Gate.Fault = _ => null;
                Assert.True(
                    _worker
                        .Engine.Networks.CreateAsync(
                            NetworkCreateRequestMapper.ToRequest(network, WorkerNode.Cluster, "10.128.0.0/25"),
                            Ct
                        )
                        .IsCompletedSuccessfully
                );
            }

            return null;
        };
        _worker.Node.Networks.Assign([network]);

        await Assert.ThrowsAsync<SubnetUnavailableException>(() =>
            _worker.Node.Networks.EnsureAsync("shop_default", mustBePlain: false, Ct)
        );
        await _worker.Node.Networks.EnsureAsync("shop_default", mustBePlain: false, Ct);

        Assert.Empty(_worker.Node.Networks.Refused);
    }

    [Fact]
    public async Task A_task_on_a_missing_external_network_fails_with_the_network_name()
    {
        var status = await EndAsync("nowhere");

        Assert.Matches("'nowhere'.* external .*not exist", status.Message);
    }

    [Fact]
    public async Task A_task_on_an_external_network_without_a_local_bridge_fails_with_the_network_name()
    {
        await MakeAsync("lan", "10.55.77.0/24", "10.55.77.1", driver: "macvlan");

        var status = await EndAsync("lan");

        Assert.Matches("'lan'.*'macvlan'", status.Message);
        Wording.Check(status.Message);
    }

    [Theory]
    [InlineData("No address range is free for network 'shop_default': all are used.", "all are used")]
    [InlineData(null, "no subnet")]
    public async Task A_task_on_a_network_without_a_range_waits_and_says_so(string? problem, string value)
    {
        var task = OnNetwork("shop_default");
        var network = new AssignedNetwork(new NetworkSpec("shop_default"), "shop", null, []);
        await StartAsync(network with { Problem = problem }, task);

        var reported = await AdvanceUntilToldAsync(task, value);
        if (problem is null)
            Wording.Check(reported);
        else
            Assert.Equal(problem, reported);
        Assert.Equal(TaskState.Preparing, _worker.FindStatus(task.Id)?.State);
        Assert.DoesNotContain(await _worker.Engine.Networks.ListAsync(EngineObjectFilter.None, Ct), n =>
            n.Name == "shop_default"
        );

        _worker.Node.Networks.Assign([network with { Subnet = "10.128.0.0/25" }]);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);
    }

    [Fact]
    public async Task A_range_used_by_a_host_interface_is_refused_until_another_is_assigned()
    {
        _worker.Interfaces.Add("10.128.0.0/24");
        var network = new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []);
        var task = OnNetwork("shop_default");
        await StartAsync(network, task);

        Wording.Check(await AdvanceUntilToldAsync(task, "10.128.0.0/25"));
        Assert.Equal([new SubnetConflict("shop_default", "10.128.0.0/25")], _worker.Node.Networks.Refused);

        // A rejected subnet stays rejected, because the manager may already be assigning another.
        _worker.Interfaces.Clear();
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(TaskState.Preparing, _worker.FindStatus(task.Id)?.State);

        _worker.Node.Networks.Assign([network with { Subnet = "10.128.1.0/25" }]);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);
        Assert.Empty(_worker.Node.Networks.Refused);
    }

    [Fact]
    public async Task A_network_whose_range_was_withdrawn_during_creation_gets_the_next_range_before_use()
    {
        _worker.Interfaces.Add("10.128.0.0/25");
        var network = new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []);
        var task = OnNetwork("shop_default");
        await StartAsync(network, task);
        await WorkerNode.WaitUntilAsync(() => _worker.Node.Networks.Refused.Count == 1);

        await _worker.Engine.Networks.CreateAsync(
            new CreateNetworkRequest("shop_default")
            {
                Labels = new Dictionary<string, string> { ["dev.gantry.cluster"] = WorkerNode.Cluster },
                Addressing = new NetworkIpamConfig { Config = [new IpamAddressPool("10.128.0.0/25")] },
            },
            Ct
        );
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(TaskState.Preparing, _worker.FindStatus(task.Id)?.State);

        _worker.Node.Networks.Assign([network with { Subnet = "10.128.1.0/25" }]);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);
        Assert.Equal(
            "10.128.1.0/25",
            Assert.Single((await _worker.Node.Networks.GetInventoryAsync(Ct)).Created).Subnet
        );
    }

    [Fact]
    public async Task A_static_address_of_one_task_is_not_assigned_to_another()
    {
        var network = new AssignedNetwork(
            new NetworkSpec("shop_default") { Subnet = "10.74.1.0/29" },
            "shop",
            "10.74.1.0/29",
            []
        )
        {
            FixedAddresses = ["10.74.1.3"],
        };
        _worker.Node.Networks.Assign([network]);
        AssignedTask[] others = [.. Enumerable.Range(0, 3).Select(_ => OnNetwork("shop_default"))];
        foreach (var task in others)
            _worker.Run(task);

        var specified = new List<string>();
        foreach (var task in others)
            specified.Add(Assert.Single((await _worker.ReachesAsync(task, TaskState.Running)).Addresses).Address);

        Assert.Equal(["10.74.1.2", "10.74.1.4", "10.74.1.5"], specified.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Where_all_nodes_share_a_subnet_a_node_gives_addresses_from_its_blocks_only_and_waits_for_more()
    {
        var network = new AssignedNetwork(
            new NetworkSpec("shop_default") { Subnet = "10.74.1.0/24" },
            "shop",
            "10.74.1.0/24",
            []
        )
        {
            Blocks = ["10.74.1.16/31"],
        };
        _worker.Node.Networks.Assign([network]);
        AssignedTask[] tasks = [.. Enumerable.Range(0, 3).Select(_ => OnNetwork("shop_default"))];
        foreach (var task in tasks.Take(2))
            _worker.Run(task);
        foreach (var task in tasks.Take(2))
            await _worker.ReachesAsync(task, TaskState.Running);

        _worker.Run(tasks[2]);
        var status = await _worker.SaysAsync(tasks[2], o => o.Message.Contains("no free IP", StringComparison.Ordinal));
        Assert.Contains("'shop_default'", status.Message, StringComparison.Ordinal);
        Wording.Check(status.Message);
        _worker.Node.Networks.Assign([network with { Blocks = ["10.74.1.16/31", "10.74.1.64/28"] }]);

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(tasks[2].Id)?.State == TaskState.Running);
        Assert.Equal("10.74.1.64", Assert.Single(_worker.FindStatus(tasks[2].Id)?.Addresses ?? []).Address);
    }

    [Fact]
    public async Task A_subnet_is_taken_over_from_a_network_that_is_no_longer_needed()
    {
        var (old, next) = (CreateNetwork("shop_old"), CreateNetwork("shop_new"));
        _worker.Node.Networks.Assign([old, next]);
        await _worker.Node.Networks.EnsureAsync("shop_old", mustBePlain: false, Ct);
        var task = OnNetwork("shop_new");
        _worker.Run(task);
        var status = await _worker.SaysAsync(task, o => o.Message.Contains("'shop_old'", StringComparison.Ordinal));
        Assert.Matches("'shop_new'.* 10.74.1.0/24", status.Message);
        Wording.Check(status.Message);

        _worker.Node.Networks.Assign([next]);

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);

        static AssignedNetwork CreateNetwork(string name) =>
            new(new NetworkSpec(name) { Subnet = "10.74.1.0/24" }, "shop", "10.74.1.0/24", []);
    }

    [Fact]
    public async Task Tasks_that_start_together_share_one_engine_request_for_their_network()
    {
        var requested = 0;
        _worker.Engine.Gate.Duration = _ => TimeSpan.FromMilliseconds(20);
        _worker.Engine.Gate.Fault = call =>
        {
            requested += call.ToString().Contains("shop_default", StringComparison.Ordinal) ? 1 : 0;
            return null;
        };
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []),
        ]);

        var all = Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(_ => _worker.Node.Networks.EnsureAsync("shop_default", mustBePlain: false, Ct))
        );
        await _worker.AdvanceUntilAsync(() => all.IsCompleted);
        await all;

        // One call checks whether it exists, and one creates it.
        Assert.Equal(2, requested);
    }

    [Fact]
    public async Task A_range_that_the_engine_refuses_is_reported_to_the_manager_with_its_network()
    {
        await MakeAsync("theirs", "10.128.0.0/24", "10.128.0.1");
        var task = OnNetwork("shop_default");

        await StartAsync(new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []), task);

        await WorkerNode.WaitUntilAsync(() => _worker.Node.Networks.Refused.Count > 0);
        Assert.Equal([new SubnetConflict("shop_default", "10.128.0.0/25")], _worker.Node.Networks.Refused);
    }

    [Fact]
    public async Task A_refused_range_is_retried_if_no_other_is_available()
    {
        _worker.Interfaces.Add("10.128.0.0/24");
        var network = new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", [])
        {
            Problem = "No address range is free.",
        };
        var task = OnNetwork("shop_default");
        await StartAsync(network, task);
        await WorkerNode.WaitUntilAsync(() => _worker.Node.Networks.Refused.Count == 1);

        _worker.Interfaces.Clear();

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Running);
        Assert.Empty(_worker.Node.Networks.Refused);
    }

    [Fact]
    public async Task Existing_resources_are_reported_as_created_and_not_as_currently_requested()
    {
        var actual = new NetworkSpec("shop_back")
        {
            Internal = true,
            Options = new Dictionary<string, string> { ["mtu"] = "1400" },
            Labels = new Dictionary<string, string> { ["tier"] = "gold", ["com.docker.stack.namespace"] = "theirs" },
        };
        var assigned = new AssignedNetwork(actual, "shop", "10.128.0.0/25", []);
        _worker.Node.Networks.Assign([assigned]);
        await _worker.Node.Networks.EnsureAsync("shop_back", mustBePlain: false, Ct);
        Assert.Equal(
            Format(actual with { Subnet = "10.128.0.0/25" }),
            Format(Assert.Single((await _worker.Node.Networks.GetInventoryAsync(Ct)).Created))
        );

        _worker.Node.Networks.Assign([assigned with { Spec = new NetworkSpec("shop_back") }]);

        var reported = Assert.Single((await _worker.Node.Networks.GetInventoryAsync(Ct)).Created);
        Assert.True(reported.Internal);
        Assert.Equal(["mtu"], reported.Options.Keys);
        Assert.Equal(["tier"], reported.Labels.Keys);
    }

    [Fact]
    public async Task Options_added_by_the_engine_are_not_reported_for_a_network_of_an_earlier_release()
    {
        var labels = new Dictionary<string, string>
        {
            ["dev.gantry.cluster"] = WorkerNode.Cluster,
            ["dev.gantry.stack"] = "shop",
        };
        var options = new Dictionary<string, string> { ["com.docker.network.enable_ipv4"] = "true", ["mtu"] = "1400" };
        await _worker.Engine.Networks.CreateAsync(
            new CreateNetworkRequest("shop_back")
            {
                Labels = labels,
                Options = options,
                Addressing = new NetworkIpamConfig { Config = [new IpamAddressPool("10.128.0.0/25")] },
            },
            Ct
        );
        var desired = new NetworkSpec("shop_back") { Options = new Dictionary<string, string> { ["mtu"] = "1400" } };
        _worker.Node.Networks.Assign([new AssignedNetwork(desired, "shop", "10.128.0.0/25", [])]);

        Assert.Equal(
            Format(desired with { Subnet = "10.128.0.0/25" }),
            Format(Assert.Single((await _worker.Node.Networks.GetInventoryAsync(Ct)).Created))
        );
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private static string Format(NetworkSpec spec) => JsonWithoutDefaults.Write(spec);

    private static AssignedNetwork External(string name) => new(new NetworkSpec(name, External: true), null, null, []);

    private Task<string> MakeAsync(string name, string subnet, string gateway, string driver = "bridge") =>
        _worker.Engine.Networks.CreateAsync(
            new CreateNetworkRequest(name)
            {
                Driver = driver,
                Addressing = new NetworkIpamConfig { Config = [new IpamAddressPool(subnet, gateway)] },
            },
            Ct
        );

    private AssignedTask OnNetwork(string network) =>
        _worker.NewTask(
            spec: new Model.Services.ContainerSpec("sim:runs")
            {
                Networks = [new Model.Services.NetworkAttachment(network, [])],
            }
        );

    private async Task<string> AdvanceUntilToldAsync(AssignedTask task, string value)
    {
        var reported = "";
        await _worker.AdvanceUntilAsync(() =>
            (reported = _worker.FindStatus(task.Id)?.Message ?? "").Contains(value, StringComparison.Ordinal)
        );
        return reported;
    }

    private async Task<ObservedTaskStatus> EndAsync(string network)
    {
        var task = OnNetwork(network);
        await StartAsync(External(network), task);
        return await _worker.ReachesAsync(task, TaskState.Failed);
    }

    private async Task StartAsync(AssignedNetwork network, AssignedTask task)
    {
        _worker.Engine.AddLocalImage("sim:runs");
        _worker.Node.Networks.Assign([network]);
        await _worker.Tasks.StartAsync(Ct);
        await _worker.Tasks.PostAsync(
            new NodeTaskReconcilerMessage.AssignmentsReceived(
                new Assignments(Term: 1, Version: 1, IsFull: true, [task], []) { Networks = [network] }
            ),
            Ct
        );
    }
}
