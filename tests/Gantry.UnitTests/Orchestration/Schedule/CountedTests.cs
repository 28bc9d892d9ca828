using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Tests that each GPU and generic resource of a node is allocated only once.</summary>
public sealed class CountedTests
{
    private static readonly SchedulerNode TwoGpus = With(PlacementFixture.Node("n1"), gpus: 2);
    private static readonly SchedulerNode NoGpu = With(PlacementFixture.Node("n0"), gpus: 0);

    [Fact]
    public void Tasks_are_placed_only_while_enough_devices_are_free()
    {
        Assert.Equal(["n1", "n1", "-"], Places(Gpus(3, count: 1), NoGpu, TwoGpus));
        Assert.Equal(["n1", "-"], Places(Gpus(2, count: 2), NoGpu, TwoGpus));
    }

    [Fact]
    public void Shared_GPUs_take_more_tasks_but_no_task_gets_more_GPUs_than_the_node_has()
    {
        var shared = PlacementFixture.With(TwoGpus, node => node with { GpuSharing = 2 });

        Assert.Equal(["n1", "n1", "n1", "n1", "-"], Places(Gpus(5, count: 1), shared));
        Assert.Equal(["n1", "n1", "-"], Places(Gpus(3, DiscreteResource.All), shared));
        Assert.Equal(["-"], Places(Gpus(1, count: 3), shared));
    }

    [Fact]
    public void Requesting_all_devices_takes_every_device_on_a_node_and_requires_at_least_one()
    {
        Assert.Equal(["n1", "-"], Places(Gpus(2, DiscreteResource.All), NoGpu, TwoGpus));

        Assert.Equal(
            ["n0: gpu: needs 1, 0 of 0 free", "n1: gpu: needs 2, 1 of 2 free"],
            Refusals(Gpus(1, DiscreteResource.All), NoGpu, Holding(TwoGpus, 1))
        );
    }

    [Fact]
    public void A_node_with_an_unknown_GPU_count_passes_the_GPU_filter() =>
        Assert.Equal(["n1"], Places(Gpus(1, count: 8), With(PlacementFixture.Node("n1"), gpus: null)));

    [Fact]
    public void A_node_has_only_the_generic_resources_it_advertises()
    {
        var node = PlacementFixture.With(PlacementFixture.Node("n1"), n =>
            n with
            {
                Facts = n.Facts with { GenericResources = GenericResourceDictionary.Create([("SSD", 3), ("FPGA", 1)]) },
            }
        );
        var request = PlacementFixture.Request(2) with { Counted = [new DiscreteResource("SSD", 2)] };

        Assert.Equal(["n1", "-"], Places(request, node));
        Assert.Equal(
            ["n1: generic resource NVMe: needs 1, 0 of 0 free"],
            Refusals(PlacementFixture.Request(1) with { Counted = [new DiscreteResource("NVMe", 1)] }, node)
        );
    }

    [Fact]
    public void The_smallest_fix_is_reported_with_numbers()
    {
        Assert.Equal(
            "n1: reserve at most 1 GPU",
            PlacementFixture.AssertUnschedulable(Gpus(1, count: 2), Holding(TwoGpus, 1)).SuggestedChange?.Text
        );
        Assert.Equal(
            "n1: free 2 GPUs",
            PlacementFixture.AssertUnschedulable(Gpus(1, count: 2), Holding(TwoGpus, 2)).SuggestedChange?.Text
        );
        Assert.Equal(
            "n0: add 1 GPU with the NVIDIA driver",
            PlacementFixture.AssertUnschedulable(Gpus(1, count: 1), NoGpu).SuggestedChange?.Text
        );
        Assert.Equal(
            "n0: add 3 of SSD to node-generic-resources in the Docker configuration",
            PlacementFixture
                .AssertUnschedulable(
                    PlacementFixture.Request(1) with
                    {
                        Counted = [new DiscreteResource("SSD", 3)],
                    },
                    NoGpu
                )
                .SuggestedChange?.Text
        );
    }

    [Fact]
    public void Devices_released_by_a_task_are_credited_once_to_its_replacement()
    {
        var leaving = PlacementFixture.Held(TwoGpus, "shop_web", ComputeResources.None) with { Counted = [Gpu(2)] };
        var node = TwoGpus with { Counted = [Gpu(2)], Tasks = 1 };
        var request = Gpus(1, count: 1) with
        {
            Slots =
            [
                PlacementFixture.Slot(1) with
                {
                    Replaces = [leaving],
                },
                PlacementFixture.Slot(2) with
                {
                    Replaces = [leaving],
                },
                PlacementFixture.Slot(3) with
                {
                    Replaces = [leaving],
                },
            ],
        };

        Assert.Equal(["n1", "n1", "-"], Places(request, node));
    }

    [Fact]
    public void Device_requests_are_summed_and_other_drivers_are_ignored()
    {
        var service = new ServiceSpec("web", new ContainerSpec("w"))
        {
            GenericResources = [new("SSD", 2), new("SSD", 1), new("FPGA", 1)],
        };
        DeviceRequest[] requests =
        [
            new(["gpu"]) { Count = 2 },
            new(["gpu"]) { Driver = "nvidia", Ids = ["0", "3", "5"] },
            new(["gpu"]) { Driver = "amd", Count = -1 },
            new(["tpu"]) { Count = 7 },
        ];

        Assert.Equal(
            [new("SSD", 3), new("FPGA", 1), Gpu(5)],
            DiscreteResource.FromSpec(
                service,
                service.Container with
                {
                    Devices = new DeviceAccess { Requests = requests },
                }
            )
        );
    }

    [Fact]
    public void Stored_tasks_hold_their_devices_until_they_end()
    {
        var samples = new SampleObjects();
        var tx = SampleObjects.Draft();
        tx.Put(new ClusterSettings(samples.Ids.CreateClusterId(), SampleObjects.Time));
        var node = samples.Node("n1") with
        {
            Facts = ReportedNodeProperties.Unknown with { Cpus = 4, MemoryBytes = PlacementFixture.GiB, Gpus = 1 },
        };
        tx.Put(node);
        var service = samples.Service("web");
        tx.Put(service);
        var revision = SampleObjects.Revision(service.Id, 1);
        tx.Put(
            revision with
            {
                Container = revision.Container with
                {
                    Devices = new DeviceAccess { Requests = [new DeviceRequest(["gpu"]) { Count = 1 }] },
                },
            }
        );
        var first = samples.Task(service, 1, node.Id, TaskState.Running);
        var second = samples.Task(service, 2, state: TaskState.Pending);
        tx.Put(first);
        tx.Put(second);

        Place();
        Assert.Equal("n1: gpu: needs 1, 0 of 1 free", tx.Find(second.Id)!.Observed.Message);

        tx.Put(
            first with
            {
                Desired = DesiredTaskState.Shutdown,
                Observed = first.Observed with { State = TaskState.Shutdown },
            }
        );
        Place();
        Assert.Equal(node.Id, tx.Find(second.Id)!.NodeId);

        void Place() => PendingTaskScheduler.Apply(tx, tx.State.WaitingServices, SampleObjects.Time, (_, _) => { });
    }

    private static DiscreteResource Gpu(long count) => new("gpu", count, IsGpu: true);

    private static PlacementRequest Gpus(int replicas, long count) =>
        PlacementFixture.Request(replicas) with
        {
            Counted = [Gpu(count)],
        };

    private static SchedulerNode With(SchedulerNode view, int? gpus) =>
        PlacementFixture.With(view, n => n with { Facts = n.Facts with { Gpus = gpus } });

    private static SchedulerNode Holding(SchedulerNode view, long gpus) => view with { Counted = [Gpu(gpus)] };

    private static string[] Places(PlacementRequest request, params SchedulerNode[] nodes) =>
        PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes);

    private static IEnumerable<string> Refusals(PlacementRequest request, params SchedulerNode[] nodes) =>
        PlacementFixture
            .AssertUnschedulable(request, nodes)
            .Refusals.Select(r => r.ToString())
            .Order(StringComparer.Ordinal);
}
