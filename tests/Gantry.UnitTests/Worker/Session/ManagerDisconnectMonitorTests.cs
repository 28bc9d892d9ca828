using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Session;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Session;

/// <summary>Tests how a worker handles its containers when the manager is unreachable.</summary>
public sealed class ManagerDisconnectMonitorTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();
    private readonly ManagerContactTracker _contact;
    private readonly ManagerDisconnectMonitor _watch;

    public ManagerDisconnectMonitorTests()
    {
        _contact = _worker.Node.Contact;
        _watch = new ManagerDisconnectMonitor(
            _contact,
            _worker.Tasks,
            (_, _) => System.Threading.Tasks.Task.CompletedTask,
            _ => System.Threading.Tasks.Task.FromResult<IReadOnlyList<StaleVolume>>([]),
            _worker.Time
        );
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_tasks_with_a_disconnect_timeout_stop_when_it_expires()
    {
        var (soon, late, never) = (Task(stopAfterSeconds: 10), Task(stopAfterSeconds: 600), _worker.NewTask());
        await RunAsync(soon, late, never);

        await _worker.AdvanceAsync(TimeSpan.FromSeconds(9));
        Assert.Equal(TaskState.Running, GetState(soon));
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(3));
        await _worker.AdvanceUntilAsync(() => GetState(soon) == TaskState.Shutdown);

        await _worker.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Equal((TaskState.Running, TaskState.Running), (GetState(late), GetState(never)));
    }

    [Fact]
    public async Task Manager_contact_every_half_minute_does_not_count_as_a_disconnect()
    {
        var task = Task(stopAfterSeconds: 20);
        _contact.HeartbeatEvery = TimeSpan.FromSeconds(30);
        await RunAsync(task);

        for (var beat = 0; beat < 3; beat++)
        {
            await _worker.AdvanceAsync(TimeSpan.FromSeconds(31));
            _contact.RecordContact();
        }

        Assert.Equal(TaskState.Running, GetState(task));
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(62));
        await _worker.AdvanceUntilAsync(() => GetState(task) == TaskState.Shutdown);
    }

    [Fact]
    public async Task A_crashed_container_is_restarted_after_the_delay_of_its_policy()
    {
        var task = await CrashAsync(new RestartPolicy(Delay: TimeSpan.FromSeconds(30)));

        await _worker.AdvanceAsync(TimeSpan.FromSeconds(25));
        Assert.Null(_worker.FindStatus(task.Id)!.LocalRestarts);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)!.LocalRestarts is { Count: 1 });
    }

    [Fact]
    public async Task A_node_that_a_manager_refuses_restarts_nothing()
    {
        var task = await CrashAsync(RestartPolicy.Default);

        _contact.RecordFailure(new WorkerConnectionException("Removed.") { IsRefused = true });
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(25));

        Assert.Null(_worker.FindStatus(task.Id)!.LocalRestarts);
    }

    public async ValueTask DisposeAsync()
    {
        await _watch.StopAsync(CancellationToken.None);
        _watch.Dispose();
        await _worker.DisposeAsync();
    }

    private AssignedTask Task(int stopAfterSeconds) =>
        _worker.NewTask() with
        {
            StopAfter = TimeSpan.FromSeconds(stopAfterSeconds),
        };

    private async Task<AssignedTask> CrashAsync(RestartPolicy policy)
    {
        var task = _worker.NewTask() with { LocalRestartPolicy = policy };
        await RunAsync(task);
        var stopping = _worker.Engine.Containers.StopAsync(task.ContainerName, TimeSpan.Zero, Ct);
        await _worker.AdvanceUntilAsync(() => stopping.IsCompleted);
        await _worker.Tasks.PostAsync(new NodeTaskReconcilerMessage.ContainerChanged(task.Id), Ct);
        return task;
    }

    private TaskState? GetState(AssignedTask task) => _worker.FindStatus(task.Id)?.State;

    private async Task RunAsync(params AssignedTask[] tasks)
    {
        await _worker.Tasks.StartAsync(Ct);
        await _worker.Tasks.PostAsync(
            new NodeTaskReconcilerMessage.AssignmentsReceived(
                new Assignments(Term: 1, Version: 1, IsFull: true, tasks, [])
            ),
            Ct
        );
        foreach (var task in tasks)
            await _worker.ReachesAsync(task, TaskState.Running);
        _contact.RecordContact();
        await _watch.StartAsync(Ct);
    }
}
