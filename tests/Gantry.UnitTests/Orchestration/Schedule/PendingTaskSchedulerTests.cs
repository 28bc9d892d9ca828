using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Tests scheduling pending tasks from the store, including the resulting task records.</summary>
public sealed class PendingTaskSchedulerTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();

    public PendingTaskSchedulerTests()
    {
        _tx.Put(new ClusterSettings(_samples.Ids.CreateClusterId(), SampleObjects.Time));
        _tx.Put(_samples.Node("n1"));
    }

    [Fact]
    public void A_second_replica_that_needs_the_same_host_port_waits_with_a_reason()
    {
        var (first, second) = (Waiting(1), Waiting(2));

        Place();

        Assert.Equal(TaskState.Assigned, _tx.Find(first)!.State);
        var waiting = _tx.Find(second)!;
        Assert.Equal((TaskState.Pending, null), (waiting.State, waiting.NodeId));
        Assert.Equal("n1: port 8080/tcp on 0.0.0.0 is in use by shop_web.1", waiting.Observed.Message);
    }

    [Fact]
    public void The_second_replica_takes_a_second_node()
    {
        _tx.Put(_samples.Node("n2"));
        var (first, second) = (Waiting(1), Waiting(2));

        Place();

        Assert.Equal(["n1", "n2"], new[] { first, second }.Select(GetNode).Order());
    }

    [Fact]
    public void The_port_is_free_again_when_the_first_has_ended()
    {
        var (first, second) = (Waiting(1), Waiting(2));
        Place();
        var held = _tx.Find(first)!;

        _tx.Put(
            held with
            {
                Desired = DesiredTaskState.Shutdown,
                Observed = held.Observed with { State = TaskState.Shutdown },
            }
        );
        Place();

        Assert.Equal("n1", GetNode(second));
    }

    [Theory]
    [InlineData("api", "web")]
    [InlineData("web", "api")]
    public void Services_get_capacity_in_name_order_regardless_of_creation_order(string made, string then)
    {
        _ = Waiting(1, made);
        _ = Waiting(1, then);

        Place();

        Assert.Equal(["api"], _tx.State.Tasks.Where(t => t.NodeId is not null).Select(t => t.Service));
    }

    [Theory]
    [InlineData(NodeState.Down, "n2")]
    [InlineData(NodeState.Ready, null)]
    public void A_lost_task_is_not_replaced_once_its_node_is_back(NodeState state, string? expected)
    {
        var first = Waiting(1);
        Place();
        _tx.Put(_tx.Find(first)! with { LostAt = SampleObjects.Time });
        _tx.Put(_tx.State.Nodes.Single() with { State = state });
        _tx.Put(_samples.Node("n2"));
        var replacement = Waiting(1);

        Place();

        Assert.Equal(expected, GetNode(replacement));
    }

    private void Place() =>
        PendingTaskScheduler.Apply(_tx, _tx.State.WaitingServices, SampleObjects.Time, (_, _) => { });

    private string? GetNode(TaskId id) => _tx.Find(id)!.NodeId is { } node ? _tx.State.Find(node)!.Name : null;

    private TaskId Waiting(int slot, string name = "web")
    {
        var service = _tx.State.FindService("shop", name) ?? Service(name);
        var task = _samples.Task(service, slot, state: TaskState.Pending);
        _tx.Put(task);
        return task.Id;
    }

    private Service Service(string name)
    {
        var service = _samples.Service(name);
        _tx.Put(service);
        var revision = SampleObjects.Revision(service.Id, 1);
        _tx.Put(
            revision with
            {
                Container = revision.Container with
                {
                    HostPorts = [new PublishedPort(80, 8080, Mode: PublishMode.Host)],
                },
            }
        );
        return service;
    }
}
