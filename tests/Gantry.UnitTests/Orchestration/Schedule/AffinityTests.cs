using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Tests service affinity and anti-affinity, from the stored spec to the task's assigned node.</summary>
public sealed class AffinityTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();

    public AffinityTests()
    {
        _tx.Put(new ClusterSettings(_samples.Ids.CreateClusterId(), SampleObjects.Time));
        for (var i = 1; i <= 3; i++)
            _tx.Put(_samples.Node($"n{i}"));
    }

    [Fact]
    public void Affinity_colocates_services_placed_in_the_same_round_regardless_of_their_names()
    {
        var api = Waiting("api", near: [new("web")]);
        var web = Waiting("web");

        Place();

        Assert.Equal(GetNode(web), GetNode(api));
    }

    [Fact]
    public void A_task_waits_with_a_reason_while_its_affinity_target_is_not_placed()
    {
        var api = Waiting("api", near: [new("web")]);

        Place();

        Assert.Equal("n1, n2, n3: affinity: needs a task of shop_web, has none", _tx.Find(api)!.Observed.Message);
    }

    [Fact]
    public void Anti_affinity_picks_another_node_and_waits_if_the_target_is_on_every_node()
    {
        foreach (var node in _tx.State.Nodes.Where(n => n.Name != "n2"))
            Running("web", node);
        var api = Waiting("api", apart: [new("web")]);
        Place();
        Assert.Equal("n2", GetNode(api));

        Running("web", _tx.State.FindNode("n2")!);
        var second = Waiting("api", slot: 2);
        Place();

        Assert.Contains(
            "n1, n2, n3: anti-affinity: must not run with shop_web, has 1 of its tasks",
            _tx.Find(second)!.Observed.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Anti_affinity_applies_in_both_directions()
    {
        foreach (var node in _tx.State.Nodes.Where(n => n.Name != "n3"))
            Running("api", node, apart: [new("web")]);
        var web = Waiting("web");
        var second = Waiting("web", slot: 2);

        Place();

        Assert.Equal(("n3", "n3"), (GetNode(web), GetNode(second)));

        Running("api", _tx.State.FindNode("n3")!);
        var third = Waiting("web", slot: 3);
        Place();
        Assert.Contains(
            "n1, n2, n3: anti-affinity of shop_api: has 1 of its tasks, which must not run with shop_web",
            _tx.Find(third)!.Observed.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_weighted_affinity_is_only_a_preference()
    {
        Running("web", _tx.State.FindNode("n2")!);
        Running("db", _tx.State.FindNode("n3")!);

        var near = Waiting("a", near: [new("web", 10)]);
        var apart = Waiting("b", near: [new("web", 10)], apart: [new("web", 20), new("db", 20)]);
        var nowhere = Waiting("c", near: [new("gone", 10)]);
        Place();

        Assert.Equal(("n2", "n1"), (GetNode(near), GetNode(apart)));
        Assert.NotNull(GetNode(nowhere));
    }

    [Fact]
    public void A_node_that_has_the_image_wins_a_tie_and_one_that_has_another_image_does_not()
    {
        foreach (var home in _tx.State.Nodes)
        {
            var image = $"shop/{home.Name}:1";
            var service = Service($"web-{home.Name}", null, null);
            _tx.Put(_tx.FindRevision(service.Id, 1)! with { Container = new ContainerSpec(image) });
            foreach (var node in _tx.State.Nodes)
                _tx.Put(
                    new ImageInventory(
                        node.Id,
                        [new NodeImage("sha256:1", 1) { Tags = [node.Id == home.Id ? image : "shop/other:1"] }]
                    )
                );

            var task = Waiting(service.Name, slot: 2);
            Place();

            Assert.Equal(home.Name, GetNode(task));
            _tx.Put(
                _tx.Find(task)! with
                {
                    Desired = DesiredTaskState.Shutdown,
                    Observed = new ObservedTaskStatus(TaskState.Shutdown, SampleObjects.Time),
                }
            );
        }
    }

    [Fact]
    public void An_affinity_failure_suggests_a_fix()
    {
        var node = PlacementFixture.Node("n1");
        var near = PlacementFixture.Request(1) with
        {
            Neighbours = [new ResolvedServiceAffinity("shop_db", AffinityKind.MustBe, [])],
        };
        var apart = PlacementFixture.Request(1) with
        {
            Neighbours =
            [
                new ResolvedServiceAffinity("shop_db", AffinityKind.MustNotBe, [new TaskCountOnNode(node.Node.Id, 2)]),
            ],
        };

        Assert.Equal(
            "n1: run a task of shop_db there",
            PlacementFixture.AssertUnschedulable(near, node).SuggestedChange?.Text
        );
        Assert.Equal(
            "n1: move shop_db to another node",
            PlacementFixture.AssertUnschedulable(apart, node).SuggestedChange?.Text
        );
        Assert.Equal(
            NodeFilterKind.AntiAffinity,
            Assert.Single(PlacementFixture.AssertUnschedulable(apart, node).Refusals).Filter
        );
        Assert.StartsWith(
            "0 of 1 node suitable (anti-affinity 1)",
            PlacementFixture.AssertUnschedulable(apart, node).Summary,
            StringComparison.Ordinal
        );
    }

    private void Place() =>
        PendingTaskScheduler.Apply(_tx, _tx.State.WaitingServices, SampleObjects.Time, (_, _) => { });

    private string? GetNode(TaskId id) => _tx.Find(id)!.NodeId is { } node ? _tx.State.Find(node)!.Name : null;

    private TaskId Waiting(string name, int slot = 1, ServiceAffinity[]? near = null, ServiceAffinity[]? apart = null)
    {
        var task = _samples.Task(Service(name, near, apart), slot, state: TaskState.Pending) with
        {
            Reservation = ComputeResources.None,
        };
        _tx.Put(task);
        return task.Id;
    }

    private void Running(string name, Node node, ServiceAffinity[]? apart = null)
    {
        var service = Service(name, null, apart);
        _tx.Put(
            _samples.Task(service, _tx.State.GetTasks(service.Id).Count() + 1, node.Id, TaskState.Running) with
            {
                Reservation = ComputeResources.None,
            }
        );
    }

    private Service Service(string name, ServiceAffinity[]? near, ServiceAffinity[]? apart)
    {
        if (_tx.State.FindService("shop", name) is { } existing)
            return existing;
        var service = _samples.Service(name);
        service = service with
        {
            FileSpec = service.FileSpec with
            {
                Placement = Placement.Anywhere with { Affinities = near ?? [], AntiAffinities = apart ?? [] },
            },
        };
        _tx.Put(service);
        _tx.Put(SampleObjects.Revision(service.Id, 1));
        return service;
    }
}
