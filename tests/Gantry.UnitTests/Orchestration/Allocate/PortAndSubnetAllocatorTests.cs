using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Allocate;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Store;
using Gantry.UnitTests.Manager.Changes;
using Gantry.UnitTests.Orchestration.Planning;

namespace Gantry.UnitTests.Orchestration.Allocate;

public sealed class PortAndSubnetAllocatorTests
{
    private const string NoPortValues = "80/tcp .*'shop_web'.* 30000-32767";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_failed_range_allocation_is_reported_with_a_reason()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var node = await AddNodeAsync(rig, index: 1, pool: "10.128.0.0/18");

        await rig.DeployAsync(Shop([new NetworkSpec("shop_default")], Web(network: "shop_default")));

        var network = Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), node).Networks);
        Assert.Null(network.Subnet);
        Assert.StartsWith(
            "No free address range for network 'shop_default': address pool 10.128.0.0/18 has room for 1 nodes",
            network.Problem,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_range_that_another_machine_uses_is_avoided_and_reported_if_it_appears_later()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var id = await AddNodeAsync(rig, index: 0);
        var other = rig.State.Find(id)! with
        {
            Id = IdGenerator.CreateSeeded(77).CreateNodeId(),
            Name = "other",
            Index = 1,
        };
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    other with
                    {
                        Availability = NodeAvailability.Drain,
                        ForeignRanges = ["10.0.0.0/8", "10.128.0.0/18", "10.128.0.0/24"],
                    }
                ),
            TestContext.Current.CancellationToken
        );

        await rig.DeployAsync(Shop([new NetworkSpec("shop_default")], Web(network: "shop_default")));

        Assert.Equal("10.128.1.0/25", rig.State.FindNetwork("shop_default")!.Subnets[id]);
        Assert.Null(HiddenSubnetFinder.Describe(rig.State, rig.State.Find(other.Id)!));
        Assert.Contains(
            "10.128.1.0/24",
            HiddenSubnetFinder.Describe(rig.State, other with { ForeignRanges = ["10.128.1.0/24"] }),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_range_that_later_conflicts_is_kept_until_its_node_cannot_use_it()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var id = await AddNodeAsync(rig, index: 0);
        await rig.DeployAsync(Shop([new NetworkSpec("shop_default")], Web(network: "shop_default")));
        var given = Subnet();
        Assert.Equal("10.128.0.0/25", given);

        await ChangeAsync(rig, id, n => n with { ForeignRanges = ["10.128.0.0/24"] });
        Assert.Equal(given, Subnet());

        await ChangeAsync(rig, id, n =>
            n with
            {
                RefusedRanges = [new SubnetConflict("shop_default", "10.128.0.0/25")],
            }
        );
        Assert.Equal("10.128.1.0/25", Subnet());

        // The rejection of the first subnet does not apply to the second.
        await ChangeAsync(rig, id, n => n with { ForeignRanges = [] });
        Assert.Equal("10.128.1.0/25", Subnet());

        string? Subnet() =>
            Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), id).Networks).Subnet;
    }

    [Fact]
    public async Task A_node_keeps_a_refused_range_and_gets_a_reason_if_no_other_range_is_free()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var id = await AddNodeAsync(rig, index: 0);
        await rig.DeployAsync(Shop([new NetworkSpec("shop_default")], Web(network: "shop_default")));

        await ChangeAsync(rig, id, n =>
            n with
            {
                ForeignRanges = ["10.128.0.0/9"],
                RefusedRanges = [new SubnetConflict("shop_default", "10.128.0.0/25")],
            }
        );
        var stuck = Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), id).Networks);
        await ChangeAsync(rig, id, n => n with { ForeignRanges = [], RefusedRanges = [] });
        var free = Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), id).Networks);

        Assert.Equal("10.128.0.0/25", stuck.Subnet);
        Assert.StartsWith("No free address range for network 'shop_default'", stuck.Problem, StringComparison.Ordinal);
        Assert.Equal(("10.128.0.0/25", null), (free.Subnet, free.Problem));
    }

    [Fact]
    public async Task An_external_network_is_not_allocated_a_range()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var node = await AddNodeAsync(rig, index: 0);

        await rig.DeployAsync(Shop([new NetworkSpec("lan", External: true)], Web(network: "lan")));

        var network = Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), node).Networks);
        Assert.Null(network.Subnet);
        Assert.Null(network.Problem);
    }

    [Fact]
    public async Task A_shared_network_stays_owned_by_the_stack_that_created_it()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var node = await AddNodeAsync(rig, index: 0);
        await rig.DeployAsync(Shop([new NetworkSpec("shop_default")], Web(network: "shop_default")));
        var before = Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), node).Networks);

        var guest = Shop([new NetworkSpec("shop_default", External: true)], Web(network: "shop_default")) with
        {
            Name = "guest",
        };
        await rig.DeployAsync(guest);

        var shared = Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), node).Networks);
        Assert.Equal(("shop", false, before.Subnet), (shared.Stack, shared.Spec.External, shared.Subnet));
        Assert.NotNull(shared.Subnet);
    }

    [Fact]
    public async Task A_port_that_cannot_be_allocated_is_refused_before_anything_is_created()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await TakeAsync(rig, 30_000, 2_768);

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(Shop([], Web(publishes: true)))
        );

        Assert.Matches(NoPortValues, rejected.Reason);
        Wording.Check(rejected.Reason);
    }

    [Fact]
    public async Task A_service_whose_port_was_taken_meanwhile_waits_and_says_so_until_one_is_free()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await AddNodeAsync(rig, index: 0);

        // The deploy is accepted while the port is free, but the port is taken before the service is created.
        await rig.ApplyAsync(context =>
        {
            var request = new PreparedStackDeployment(
                Shop([], Web(publishes: true)),
                [],
                [],
                Prune: true,
                StackEtagPrecondition.None
            );
            var accepted = ChangeRig.Deployer().Apply(context, request);
            Take(context.Tx, 30_000, 2_768);
            return accepted;
        });

        var task = Assert.Single(rig.State.GetTasks(rig.Service("web").Id));
        Assert.Equal(DesiredTaskState.Ready, task.Desired);
        var summary = TaskExplainer.Explain(rig.State, task, ConvergedCluster.Now).Summary;
        Assert.Matches(NoPortValues, summary);
        Wording.Check(summary);

        await TakeAsync(rig, 30_001, 2_767);
        await rig.ApplyAsync(c =>
            ScaleServiceOperation.Apply(c, rig.Service("web").Id, 1, ServiceEtagPrecondition.None)
        );

        Assert.Equal(30_000, rig.Service("web").WithAllocatedPort(new PublishedPort(80)).Published);
        Assert.Equal(DesiredTaskState.Running, Assert.Single(rig.State.GetTasks(rig.Service("web").Id)).Desired);
    }

    private static async Task ChangeAsync(ChangeRig rig, NodeId id, Func<Node, Node> change)
    {
        await rig.Store.UpdateAsync(
            tx => tx.Put(change(tx.State.Find(id) ?? throw new InvalidOperationException("No node."))),
            Ct
        );
        await rig.ApplyAsync(c =>
            ScaleServiceOperation.Apply(
                c,
                rig.Service("web").Id,
                rig.Service("web").Spec.Replicas + 1,
                ServiceEtagPrecondition.None
            )
        );
    }

    private static async Task TakeAsync(ChangeRig rig, int first, int count) =>
        await rig.Store.UpdateAsync(tx => Take(tx, first, count), Ct);

    private static bool Take(Transaction tx, int first, int count)
    {
        var spec = new ServiceSpec("ports", new ContainerSpec("web:1"))
        {
            Replicas = 0,
            Ports = [.. Enumerable.Range(first, count).Select(p => new PublishedPort(80, p))],
        };
        tx.Put(
            new Service(
                IdGenerator.CreateSeeded(5).CreateServiceId(),
                "all",
                spec,
                ServiceOverrides.None,
                1,
                ConvergedCluster.Now,
                ConvergedCluster.Now
            )
        );
        return true;
    }

    private static StackSpec Shop(IReadOnlyList<NetworkSpec> networks, params ServiceSpec[] services) =>
        new("shop", services, networks, []);

    private static ServiceSpec Web(string? network = null, bool publishes = false) =>
        new(
            "web",
            new ContainerSpec("web:1") { Networks = network is null ? [] : [new NetworkAttachment(network, [])] }
        )
        {
            Ports = publishes ? [new PublishedPort(80)] : [],
        };

    private static async Task<NodeId> AddNodeAsync(ChangeRig rig, int index, string pool = "10.128.0.0/9")
    {
        var properties = new ReportedNodeProperties("linux", "amd64", "20.10.24", "1.41", 4, 1L << 33, 1L << 36);
        return await rig.Store.UpdateAsync(
            tx =>
            {
                var node = new Node(
                    IdGenerator.CreateSeeded(3).CreateNodeId(),
                    "n1",
                    NodeState.Ready,
                    NodeAvailability.Active,
                    "10.0.0.1",
                    properties,
                    index,
                    ConvergedCluster.Now
                );
                tx.Put(node);
                tx.Put(tx.State.Settings with { AddressPool = pool });
                return node.Id;
            },
            Ct
        );
    }
}
