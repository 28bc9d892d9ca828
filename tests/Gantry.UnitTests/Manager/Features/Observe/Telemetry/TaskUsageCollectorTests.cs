using Gantry.Host.Streams;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Changes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Observe.Telemetry;

/// <summary>A task on each of four nodes, some of which are away, silent or slow.</summary>
public sealed class TaskUsageCollectorTests
{
    private readonly ManualTime _time = new();
    private readonly SampleObjects _samples = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Unreachable_nodes_are_reported_and_do_not_delay_the_others()
    {
        await using var rig = await ChangeRig.OpenAsync();
        Node[] nodes =
        [
            _samples.Node("n1"),
            _samples.Node("n2") with
            {
                State = NodeState.Suspected,
            },
            _samples.Node("n3") with
            {
                State = NodeState.Down,
            },
            _samples.Node("n4"),
        ];
        var service = _samples.Service("web");
        List<ServiceTask> tasks =
        [
            .. nodes.Select((node, i) => _samples.Task(service, i + 1, node.Id, TaskState.Running)),
        ];
        await rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(service);
                foreach (var node in nodes)
                    tx.Put(node);
                foreach (var task in tasks)
                    tx.Put(task);
            },
            Ct
        );
        var requested = new List<string>();
        var client = ScriptedWorker.CreateClient(
            rig.Store,
            (id, _) =>
            {
                var node = nodes.Single(n => n.Id == id);
                requested.Add(node.Name);
                if (node.Name == "n2")
                    return DuplexStream.CreatePair().One;
                return node.Name == "n1"
                    ? GetUsage(tasks[0])
                    : throw new WorkerConnectionException("Node n4 has no worker connected.");
            },
            _time
        );

        var reading = new TaskUsageCollector(rig.Store, client).ReadAsync(tasks, Ct);
        Assert.Equal(["n1", "n2", "n4"], requested);
        _time.Advance(TimeSpan.FromSeconds(3));

        var usage = await reading;
        Assert.Equal([("shop_web.1", "n1")], usage.Items.Select(u => (u.Task, u.Node)));
        var missing = usage.Missing!.ToList();
        Assert.Equal(["n2", "n3", "n4"], missing.Select(m => m.Node));
        Assert.Matches("n2 .* 3 s", missing[0].Reason);
        Wording.Check(missing[0].Reason, "silent");
        Assert.Contains("n3", missing[1].Reason, StringComparison.Ordinal);
        Wording.Check(missing[1].Reason, "unreachable");
        Assert.Equal(new NodeQueryFailure("n4", "Node n4 has no worker connected."), missing[2]);
    }

    [Fact]
    public async Task A_node_without_any_requested_task_is_not_reported_missing()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.Store.UpdateAsync(tx => tx.Put(_samples.Node("n1") with { State = NodeState.Down }), Ct);
        var client = ScriptedWorker.CreateClient(rig.Store, (_, _) => Stream.Null, _time);

        Assert.Null((await new TaskUsageCollector(rig.Store, client).ReadAsync([], Ct)).Missing);
    }

    private static TaskResourceUsage[] GetUsage(ServiceTask task) => [new(task.Id.ToString(), "", 0.5, 1 << 20, 0, 2)];
}
