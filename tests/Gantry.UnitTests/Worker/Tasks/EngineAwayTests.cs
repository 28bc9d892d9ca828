using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>
/// Tests that containers keep running, and are tracked through the kernel, when the engine is killed or hangs.
/// </summary>
public sealed class EngineAwayTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();
    private readonly EngineWatcher _watch;

    public EngineAwayTests() =>
        _watch = new EngineWatcher(_worker.Node, _worker.Tasks, _worker.Time, NullLogger<EngineWatcher>.Instance);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task While_the_engine_is_down_only_containers_whose_process_exited_lose_their_address()
    {
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []),
        ]);
        var (dead, alive) = (NewTask(), NewTask());
        await _worker.Tasks.PostAsync(
            new NodeTaskReconcilerMessage.AssignmentsReceived(
                new Assignments(Term: 1, Version: 1, IsFull: true, [dead, alive], [])
            ),
            Ct
        );
        await _worker.Tasks.StartAsync(Ct);
        await _watch.StartAsync(Ct);
        await _worker.AdvanceUntilAsync(() => IsReached(dead) && IsReached(alive));

        _worker.Engine.GoDown(withContainers: false);
        _worker.Processes.Dead.Add(_worker.Tasks.Find(dead.Id)!.Container!.Pid);
        await _worker.AdvanceUntilAsync(() => !IsReached(dead));
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(10));
        var meanwhile = (_worker.FindStatus(dead.Id)?.State, IsReached(dead), IsReached(alive));
        _worker.Processes.Dead.Clear();
        _worker.Engine.ComeUp();

        Assert.Equal((TaskState.Running, false, true), meanwhile);
        await _worker.AdvanceUntilAsync(() => IsReached(dead));
    }

    // The engine cleans up first, and until then clients would be refused.
    [Fact]
    public async Task A_container_gives_up_its_address_as_soon_as_its_process_has_ended()
    {
        _worker.Node.Networks.Assign([
            new AssignedNetwork(new NetworkSpec("shop_default"), "shop", "10.128.0.0/25", []),
        ]);
        var task = NewTask();
        await _worker.Tasks.PostAsync(
            new NodeTaskReconcilerMessage.AssignmentsReceived(
                new Assignments(Term: 1, Version: 1, IsFull: true, [task], [])
            ),
            Ct
        );
        await _worker.Tasks.StartAsync(Ct);
        await _worker.AdvanceUntilAsync(() => IsReached(task));

        _worker.Processes.OnEnded[_worker.Tasks.Find(task.Id)!.Container!.Pid]();
        await WorkerNode.WaitUntilAsync(() => !IsReached(task));

        // An event about something else comes first.
        _worker.Tasks.Find(task.Id)!.MarkStale();
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.False(IsReached(task));
    }

    // The exit of a container's first process kills a check that is running. Its exit code is the cause to report.
    [Fact]
    public async Task A_check_that_fails_because_the_process_has_ended_does_not_make_the_task_unhealthy()
    {
        var task = _worker.NewTask("sim:unhealthy-after-20s");
        await _worker.Tasks.PostAsync(
            new NodeTaskReconcilerMessage.AssignmentsReceived(
                new Assignments(Term: 1, Version: 1, IsFull: true, [task], [])
            ),
            Ct
        );
        await _worker.Tasks.StartAsync(Ct);
        await _watch.StartAsync(Ct);
        await _worker.ReachesAsync(task, TaskState.Running);
        var runner = _worker.Tasks.Find(task.Id)!;

        _worker.Processes.OnEnded[runner.Container!.Pid]();
        await _worker.AdvanceUntilAsync(() => runner.Container.Health == TaskHealth.Unhealthy);

        // A pause causes a report in any case.
        await _worker.Engine.Containers.PauseAsync(runner.Container.Id, Ct);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)!.IsPaused);
        Assert.False(_worker.FindStatus(task.Id)!.FailedItsCheck);

        _worker.Engine.EndContainer(runner.Container.Id, exitCode: 7);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)!.Reason == "Exited with code 7.");
    }

    [Fact]
    public async Task After_two_network_list_timeouts_the_engine_is_down_despite_pings_until_a_list_succeeds()
    {
        var (isStuck, timeouts) = (true, 0);
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation != "list networks" || !Volatile.Read(ref isStuck))
                return null;
            Interlocked.Increment(ref timeouts);
            return EngineException.CreateTimeout(
                call,
                new EngineAddress("/simulated/docker.sock"),
                EngineTimeouts.Default.Call
            );
        };
        await _watch.StartAsync(Ct);

        await _worker.AdvanceUntilAsync(() => _watch.Problem is not null);
        Assert.Equal(2, Volatile.Read(ref timeouts));
        Assert.Contains("systemctl restart docker", _watch.Problem, StringComparison.Ordinal);

        Volatile.Write(ref isStuck, false);
        await _worker.AdvanceUntilAsync(() => _watch.Problem is null);
    }

    public async ValueTask DisposeAsync()
    {
        await _watch.StopAsync(CancellationToken.None);
        _watch.Dispose();
        await _worker.DisposeAsync();
    }

    private AssignedTask NewTask() =>
        _worker.NewTask(spec: new ContainerSpec("sim:runs") { Networks = [new NetworkAttachment("shop_default", [])] });

    private bool IsReached(AssignedTask task) =>
        _worker.FindStatus(task.Id) is { State: TaskState.Running, Addresses.Count: 1 };
}
