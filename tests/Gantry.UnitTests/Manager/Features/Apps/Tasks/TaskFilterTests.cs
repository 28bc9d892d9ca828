using Gantry.Client.Routes;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.UnitTests.Manager.Transport;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Apps.Tasks;

/// <summary>Which tasks <c>gantry ps</c> and its relatives show.</summary>
public sealed class TaskFilterTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly ServiceTask _running;
    private readonly ServiceTask _failed;
    private readonly ServiceTask _scaledDown;

    public TaskFilterTests()
    {
        _tx.Put(new ClusterSettings(_samples.Ids.CreateClusterId(), SampleObjects.Time));
        var web = _samples.Service("web");
        _tx.Put(web);
        _failed = _samples.Task(web, 1, state: TaskState.Failed, age: 5);
        _running = _samples.Task(web, 1, state: TaskState.Running);
        _scaledDown = _samples.Task(web, 2, state: TaskState.Shutdown) with { Desired = DesiredTaskState.Shutdown };
        _tx.Put(_failed);
        _tx.Put(_running);
        _tx.Put(_scaledDown);
    }

    [Fact]
    public void The_previous_tasks_of_a_slot_are_listed_on_request_and_those_of_removed_slots_only_with_all()
    {
        Assert.Equal([_running.Id], ListTasks(EndedTaskInclusionMode.None));
        Assert.Equal([_failed.Id, _running.Id], ListTasks(EndedTaskInclusionMode.OfSlots));
        Assert.Equal([_failed.Id, _running.Id, _scaledDown.Id], ListTasks(EndedTaskInclusionMode.All));
    }

    [Fact]
    public void A_watch_shows_what_the_list_shows()
    {
        foreach (var history in Enum.GetValues<EndedTaskInclusionMode>())
        {
            var filter = new TaskFilter("shop", null, null, history);
            Assert.Equal(
                ListTasks(history),
                _tx.State.Tasks.Where(t => filter.IsVisible(_tx.State, t))
                    .OrderBy(t => t.Slot)
                    .ThenBy(t => t.CreatedAt)
                    .Select(t => t.Id)
            );
        }

        Assert.Contains(
            _failed.Id,
            new TaskFilter("shop", null, null, EndedTaskInclusionMode.OfSlots).GetAffectedIds(_tx.State, _running)
        );
    }

    [Fact]
    public void An_ended_task_has_desired_state_shutdown() =>
        Assert.Equal(
            (DesiredTaskState.Shutdown, DesiredTaskState.Running),
            (TaskItemMapper.ToItem(_tx.State, _failed).Desired, TaskItemMapper.ToItem(_tx.State, _running).Desired)
        );

    [Fact]
    public async Task The_api_lists_the_previous_tasks_after_a_restart()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        await rig.CallAsync(ServiceApi.Restart.Bind("web"));
        await rig.WaitUntilFinishedAsync();

        var current = await rig.CallAsync(TaskApi.List.WithQuery("service", "web"));
        var withPrevious = await rig.CallAsync(TaskApi.List.WithQuery("service", "web").WithQuery("previous", true));

        Assert.Equal(2 * current.Items.Count, withPrevious.Items.Count);
        Assert.All(withPrevious.Items.ExceptBy(current.Items.Select(t => t.Id), t => t.Id), t =>
            Assert.Equal("shutdown", t.State)
        );
    }

    private IEnumerable<TaskId> ListTasks(EndedTaskInclusionMode history) =>
        new TaskFilter("shop", null, null, history).Apply(_tx.State).Select(t => t.Id);
}
