using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Orchestration.Planning;

/// <summary>
/// Tests that with transaction limits as small as etcd's, large changes are split and give the same result.
/// </summary>
public sealed class SmallTransactionTests : IAsyncLifetime
{
    private const int Services = 150;
    private const int Replicas = 300;

    private static readonly CommitSizeLimits AsEtcd = new(Operations: 128, Bytes: 1_500_000);

    private ConvergedCluster _cluster = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private Snapshot State => _cluster.Store.Current;

    public async ValueTask InitializeAsync()
    {
        _cluster = await ConvergedCluster.OpenAsync(1, Ct, AsEtcd);
        await _cluster.AddNodesAsync(
            Enumerable.Range(0, 3).Select(i => CreateNode(_cluster.Ids, i)),
            SchedulingStrategy.RoundRobin,
            Ct
        );
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_service_too_large_for_one_transaction_is_created_updated_and_scaled_to_zero()
    {
        await DeployAsync(Web(Replicas, "web:1"));
        Assert.Equal(Replicas, InService());
        Assert.Equal([100, 100, 100], State.Nodes.Select(n => State.GetTasksOnNode(n.Id).Count(t => t.IsInService)));

        await DeployAsync(Web(Replicas, "web:2"));
        Assert.Equal(Replicas, State.Tasks.Count(t => t.IsInService && t.Revision == 2));

        await DeployAsync(Web(0, "web:2"));
        Assert.Equal(0, InService());
    }

    [Fact]
    public async Task Every_unschedulable_task_gets_a_reason_even_if_they_exceed_one_transaction()
    {
        var large = new ContainerSpec("web:1") { Reservation = new ComputeResources(MemoryBytes: 100L << 30) };
        await DeployAsync(new StackSpec("shop", [new ServiceSpec("web", large) { Replicas = Replicas }], [], []));

        Assert.Equal(30, InService());
        var waiting = State.Tasks.Where(t => t.NodeId is null).ToList();
        Assert.Equal(Replicas - 30, waiting.Count);
        Assert.All(waiting, t => Assert.Contains("memory", t.Observed.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_stack_too_large_for_one_transaction_is_deployed_stopped_started_and_removed()
    {
        await DeployAsync(Large());
        Assert.Equal(
            (Services, Services, Services),
            (InService(), State.GetNetworks("shop").Count(), State.GetVolumes("shop").Count())
        );

        await StopAsync(stop: true);
        Assert.Equal(0, InService());
        await StopAsync(stop: false);
        Assert.Equal(Services, InService());

        await DeployAsync(new StackSpec("shop", [Large().Services[0]], [], []));
        Assert.Equal(1, InService());
        Assert.Single(State.GetServices("shop"));

        await DeployAsync(Large());
        await ApplyAsync(context =>
            RemoveStackOperation.Apply(context, "shop", volumes: true, StackEtagPrecondition.None)
        );
        Assert.Empty(State.Stacks);
        Assert.Empty(State.Services);
        Assert.Empty(State.Networks);
        Assert.Empty(State.Volumes);
    }

    [Fact]
    public async Task A_dependent_service_restarts_once_even_with_several_dependency_paths()
    {
        await DeployAsync(Layers("web:1"));

        await DeployAsync(Layers("web:2"));

        Assert.All(State.Services, s => Assert.Equal(2, s.Revision));
        Assert.All(State.Tasks.Where(t => t.IsLive), t => Assert.Equal((2, true), (t.Revision, t.IsInService)));
    }

    /// <summary>
    /// Each layer has two services that restart with both of the layer below; only the lowest one's image is given.
    /// </summary>
    private static StackSpec Layers(string lowest) =>
        new(
            "shop",
            [
                .. Enumerable
                    .Range(0, 80)
                    .Select(i => new ServiceSpec($"s{i:000}", new ContainerSpec(i < 2 ? lowest : "web:1"))
                    {
                        DependsOn =
                            i < 2
                                ? []
                                :
                                [
                                    .. Enumerable
                                        .Range((i / 2 * 2) - 2, 2)
                                        .Select(below => new Dependency($"s{below:000}") { Restart = true }),
                                ],
                    }),
            ],
            [],
            []
        );

    private static StackSpec Web(int replicas, string image) =>
        new("shop", [new ServiceSpec("web", new ContainerSpec(image)) { Replicas = replicas }], [], []);

    private static StackSpec Large() =>
        new(
            "shop",
            [
                .. Enumerable
                    .Range(0, Services)
                    .Select(i => new ServiceSpec(
                        $"s{i:000}",
                        new ContainerSpec("web:1")
                        {
                            Networks = [new NetworkAttachment($"shop_n{i:000}", [])],
                            Mounts = [new Mount(MountType.Volume, $"shop_v{i:000}", "/data")],
                        }
                    )),
            ],
            [.. Enumerable.Range(0, Services).Select(i => new NetworkSpec($"shop_n{i:000}"))],
            [.. Enumerable.Range(0, Services).Select(i => new VolumeSpec($"shop_v{i:000}"))]
        );

    private static Node CreateNode(IdGenerator ids, int index) =>
        new(
            ids.CreateNodeId(),
            $"n{index}",
            NodeState.Ready,
            NodeAvailability.Active,
            "192.0.2.1",
            ReportedNodeProperties.Unknown with
            {
                Cpus = 1_000,
                MemoryBytes = 1L << 40,
            },
            index,
            ConvergedCluster.Now
        );

    private int InService() => State.Tasks.Count(t => t.IsInService);

    private Task DeployAsync(StackSpec spec) =>
        ApplyAsync(context =>
            ChangeRig
                .Deployer()
                .Apply(context, new PreparedStackDeployment(spec, [], [], Prune: true, StackEtagPrecondition.None))
        );

    private Task StopAsync(bool stop) =>
        ApplyAsync(context =>
            stop
                ? StopStackOperation.Stop(context, "shop", [], StackEtagPrecondition.None)
                : StopStackOperation.Start(context, "shop", [], StackEtagPrecondition.None)
        );

    private async Task ApplyAsync(Func<ChangeContext, StackChangeOutcome> apply)
    {
        var outcome = await _cluster.Store.UpdateAsync(
            tx => apply(new ChangeContext(tx, new Actor("ann"), ConvergedCluster.Now, _cluster.Ids)),
            Ct
        );
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(outcome);
        await _cluster.SettleAsync(Ct);
    }
}
