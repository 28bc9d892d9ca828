using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

/// <summary>
/// The three replicas of <c>web</c> have no data. Those of <c>spread</c> are a quorum group, and so are the services
/// <c>zk1</c> to <c>zk3</c>. A task is in service, unless it is <c>starting</c> or its node is <c>silent</c>.
/// </summary>
public sealed class DisruptionBudgetTests
{
    private readonly SampleState _sample = new();

    [Theory]
    // As many as an update replaces at a time, where 0 means all.
    [InlineData(1, "web.1, web.2, web.3", "stop wait wait")]
    [InlineData(2, "web.1, web.2, web.3", "stop stop wait")]
    [InlineData(0, "web.1, web.2, web.3", "stop stop stop")]
    // A slot that is out of service has used the budget, but its own task may stop.
    [InlineData(1, "web.1, web.2, web.3 starting", "wait wait stop")]
    // A slot stays in service until its last serving task stops.
    [InlineData(1, "web.1, web.1, web.2, web.3", "stop stop wait wait")]
    [InlineData(1, "web.1, web.1, web.2", "stop wait wait")]
    [InlineData(1, "web.1, web.1 starting, web.2", "wait stop wait")]
    public void Tasks_stop_until_the_budget_is_used_up(int parallelism, string tasks, string expected)
    {
        var service = SetParallelism("web", parallelism);
        var added = AddTasks(tasks);
        var budget = new DisruptionBudget(_sample.State, service);

        Assert.Equal(expected, string.Join(' ', added.Select(task => budget.TryReserveStop(task) ? "stop" : "wait")));
    }

    [Theory]
    [InlineData("one two", false)]
    [InlineData("one two three", true)]
    public void The_budget_does_not_apply_if_every_node_is_drained(string drained, bool mayStop)
    {
        var task = _sample.AddTask("web.1", "one");
        foreach (var name in drained.Split(' '))
            _sample.ChangeNode(name, node => node with { Availability = NodeAvailability.Drain });

        Assert.Equal(mayStop, new DisruptionBudget(_sample.State, _sample.EnsureService("web")).TryReserveStop(task));
    }

    [Theory]
    [InlineData("web.1, web.2 starting", "", "shop_web.2 shop_web.3")]
    // A silent node counts only for a group.
    [InlineData("web.1, web.2, web.3 silent", "", "")]
    [InlineData("spread.1, spread.2, spread.3 silent", "", "shop_spread.3")]
    // The volume of a member is leaving.
    [InlineData("spread.1, spread.2, spread.3", "move two one stopping", "shop_spread.2")]
    // The other services of the group count too.
    [InlineData("zk1.1, zk2.1 starting, zk3.1", "", "shop_zk2.1")]
    public void A_slot_is_unavailable_without_a_task_that_stays_in_service(string tasks, string volume, string expected)
    {
        _sample.AddVolume(volume);
        var service = _sample.EnsureService(AddTasks(tasks)[0].Service);

        Assert.Equal(expected, string.Join(' ', DisruptionBudget.GetUnavailableSlots(_sample.State, service)));
    }

    [Fact]
    public void A_stopped_service_has_no_unavailable_slots()
    {
        var service = _sample.Put(_sample.EnsureService("web") with { IsStopped = true });

        Assert.Empty(DisruptionBudget.GetUnavailableSlots(_sample.State, service));
    }

    [Theory]
    [InlineData(1, "spread.1, spread.2, spread.3", false)]
    [InlineData(1, "spread.1, spread.2", true)]
    [InlineData(2, "spread.1, spread.2", false)]
    // It is out of service itself.
    [InlineData(1, "spread.1 starting, spread.2", false)]
    [InlineData(1, "spread.1 silent, spread.2, spread.3", false)]
    // It is no member of a group.
    [InlineData(1, "web.1, web.2", false)]
    public void The_first_task_waits_while_other_members_use_the_budget(int parallelism, string tasks, bool waits)
    {
        var first = AddTasks(tasks)[0];
        SetParallelism(first.Service, parallelism);

        Assert.Equal(waits, DisruptionBudget.FindWaitReason(_sample.State, first) is not null);
    }

    [Theory]
    [InlineData("spread.1, spread.2", true)]
    [InlineData("spread.1, spread.2 starting", false)]
    [InlineData("web.1, web.2", false)]
    // Each group has one budget.
    [InlineData("zk1.1, zk2.1, zk3.1 starting", true)]
    [InlineData("spread.1, zk1.1, zk2.1 starting, zk3.1 starting", false)]
    public void Two_serving_members_of_one_group_must_not_stop_together(string tasks, bool isExceeded)
    {
        var added = AddTasks(tasks);

        Assert.Equal(isExceeded, DisruptionBudget.IsExceededBy(_sample.State, added));
    }

    [Theory]
    [InlineData("spread.1 starting, spread.2, spread.3", 2, true)]
    [InlineData("spread.1 starting, spread.2, spread.3", 1, false)]
    [InlineData("spread.1, spread.2, spread.3", 2, false)]
    public void An_update_waits_if_it_cannot_stop_a_task_of_revision_1(string tasks, int revision, bool waits)
    {
        AddTasks(tasks);
        var service = _sample.Put(_sample.EnsureService("spread") with { Revision = revision });

        Assert.Equal(waits, DisruptionBudget.FindWaitReason(_sample.State, service) is not null);
    }

    [Theory]
    [InlineData("spread.1 starting, spread.2, spread.3", "db:new", true)]
    [InlineData("spread.1 starting, spread.2, spread.3", "db", false)]
    [InlineData("spread.1, spread.2, spread.3", "db:new", false)]
    [InlineData("", "db:new", false)]
    public void A_deploy_warns_if_its_update_would_wait(string tasks, string image, bool warns)
    {
        AddTasks(tasks);
        var spec = _sample.EnsureService("spread").FileSpec;
        var changed = spec with { Container = spec.Container with { Image = image } };
        var stack = new StackSpec("shop", [spec with { Name = "added" }, changed], [], []);

        Assert.Equal(warns, DisruptionBudget.FindWarnings(_sample.State, stack).Any());
    }

    [Theory]
    [InlineData("move one three copying", true)]
    [InlineData("move three one copying", false)]
    public void A_move_waits_if_it_cannot_stop_the_member_on_its_source(string record, bool waits)
    {
        AddTasks("spread.1, spread.2");
        var move = _sample.AddVolume(record).Move!;

        Assert.Equal(waits, DisruptionBudget.FindWaitReason(_sample.State, move) is not null);
    }

    private Service SetParallelism(string name, int parallelism)
    {
        var service = _sample.EnsureService(name);
        return _sample.Put(service with { FileSpec = service.FileSpec with { Update = new(parallelism) } });
    }

    private List<ServiceTask> AddTasks(string text)
    {
        string[] nodes = ["one", "two", "three"];
        List<ServiceTask> tasks = [];
        foreach (var words in SampleState.ParseEntries(text))
        {
            var name = nodes[tasks.Count % nodes.Length];
            if (words is [_, "silent"])
                _sample.ChangeNode(name, node => node with { State = NodeState.Suspected });
            tasks.Add(
                _sample.AddTask(words[0], name, words is [_, "starting"] ? TaskState.Starting : TaskState.Running)
            );
        }

        return tasks;
    }
}
