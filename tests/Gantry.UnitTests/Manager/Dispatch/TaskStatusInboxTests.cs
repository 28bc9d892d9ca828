using Gantry.Manager.Dispatch;
using Gantry.Model.Events;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.UnitTests.Manager.Dispatch;

public sealed class TaskStatusInboxTests : IAsyncLifetime
{
    private InboxRig _rig = null!;

    public async ValueTask InitializeAsync() => _rig = await InboxRig.OpenAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_backward_transition_is_rejected_and_counted_while_other_reports_are_accepted()
    {
        var (ended, other) = (await _rig.AddTaskAsync(1, _rig.Here), await _rig.AddTaskAsync(2, _rig.Here));
        await _rig.ReportAsync((_rig.Here, ended, Now(ended, TaskState.Failed)));

        await _rig.ReportAsync(
            (_rig.Here, ended, Now(ended, TaskState.Running)),
            (_rig.Here, other, Now(other, TaskState.Running))
        );

        Assert.Equal((TaskState.Failed, TaskState.Running), (GetState(ended), GetState(other)));
        Assert.Equal(1, _rig.Store.InvalidTransitions);
    }

    [Fact]
    public async Task A_task_status_from_the_wrong_node_is_ignored()
    {
        var task = await _rig.AddTaskAsync(1, _rig.Here);

        await _rig.ReportAsync((_rig.There, task, Now(task, TaskState.Failed)));

        Assert.Equal(task.State, GetState(task));
    }

    [Fact]
    public async Task Only_IP_addresses_are_stored_as_the_addresses_of_a_task()
    {
        var task = await _rig.AddTaskAsync(1, _rig.Here);
        TaskAddress[] addresses = [new("front", "10.128.0.2"), new("front", "a name"), new("front", "fe80::1%eth0")];

        await _rig.ReportAsync((_rig.Here, task, Now(task, TaskState.Running) with { Addresses = addresses }));

        Assert.Equal([addresses[0]], _rig.Store.Current.Find(task.Id)!.Observed.Addresses);
    }

    [Fact]
    public async Task An_engine_warning_is_recorded_once_per_node_and_revision()
    {
        var (first, second, elsewhere) = (
            await _rig.AddTaskAsync(1, _rig.Here),
            await _rig.AddTaskAsync(2, _rig.Here),
            await _rig.AddTaskAsync(3, _rig.There)
        );
        await _rig.ReportAsync(
            (_rig.Here, first, CreateWarningStatus(first)),
            (_rig.Here, second, CreateWarningStatus(second)),
            (_rig.There, elsewhere, CreateWarningStatus(elsewhere))
        );

        var later = await _rig.AddTaskAsync(4, _rig.Here);
        await _rig.ReportAsync(
            (_rig.Here, later, CreateWarningStatus(later)),
            (_rig.Here, first, CreateWarningStatus(first))
        );
        Assert.Equal([_rig.Here.Id, _rig.There.Id], (await WarningsAsync()).Select(e => e.NodeId));

        var next = await _rig.AddTaskAsync(1, _rig.Here, revision: 2);
        await _rig.ReportAsync((_rig.Here, next, CreateWarningStatus(next)));
        Assert.Equal(next.Id, (await WarningsAsync())[^1].TaskId);
        Assert.EndsWith(": Weight discarded.", (await WarningsAsync())[^1].Message);
    }

    [Fact]
    public async Task Engine_warnings_are_kept_when_a_restarted_worker_omits_them()
    {
        var task = await _rig.AddTaskAsync(1, _rig.Here);
        await _rig.ReportAsync((_rig.Here, task, CreateWarningStatus(task)));

        await _rig.ReportAsync((_rig.Here, task, Now(task, TaskState.Running)));

        Assert.Equal(["Weight discarded."], _rig.Store.Current.Find(task.Id)!.Observed.EngineWarnings);
    }

    [Fact]
    public async Task A_volume_that_a_node_removed_is_no_longer_recorded_on_that_node()
    {
        await _rig.Store.UpdateAsync(
            tx =>
            {
                tx.Put(new Volume("shop", new VolumeSpec("shop_data"), [_rig.Here.Id]) { IsRemoved = true });
                tx.Put(_rig.Here with { MadeVolumes = [new VolumeSpec("shop_data"), new VolumeSpec("other_data")] });
            },
            TestContext.Current.CancellationToken
        );

        await _rig.Store.UpdateAsync(
            tx => TaskStatusInbox.ForgetVolumes(tx, _rig.Here.Id, ["shop_data"]),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(["other_data"], _rig.Store.Current.Find(_rig.Here.Id)!.MadeVolumes!.Select(v => v.Name));
    }

    private static ObservedTaskStatus CreateWarningStatus(ServiceTask task) =>
        Now(task, TaskState.Starting) with
        {
            EngineWarnings = ["Weight discarded."],
        };

    private async Task<List<ClusterEvent>> WarningsAsync() =>
        [
            .. (await _rig.Store.ReadEventsAsync(new(default, 100), TestContext.Current.CancellationToken))
                .Select(e => e.Event)
                .Where(e => e.Type == EventType.TaskEngineWarned),
        ];

    private static ObservedTaskStatus Now(ServiceTask task, TaskState state) => task.Observed with { State = state };

    private TaskState GetState(ServiceTask task) => _rig.Store.Current.Find(task.Id)!.State;
}
