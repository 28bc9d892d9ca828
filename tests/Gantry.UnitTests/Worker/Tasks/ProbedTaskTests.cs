using System.Net;
using System.Net.Sockets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Engine;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>Runners and the worker's own probes together.</summary>
public sealed class ProbedTaskTests : IAsyncDisposable
{
    private const string Image = "probed:1";

    private readonly WorkerNode _worker = new();
    private volatile bool _isWell;
    private int _requested;

    public ProbedTaskTests() =>
        _worker.Engine.AddLocalImage(
            Image,
            new SimulatedImage
            {
                Exec = _ =>
                {
                    Interlocked.Increment(ref _requested);
                    return _isWell ? new SimulatedCommandResult(0, "") : new SimulatedCommandResult(1, "not yet\n");
                },
            }
        );

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_running_task_is_starting_until_its_probe_passes_and_then_immediately_healthy()
    {
        var task = CreateProbedTask();
        _worker.Run(task);
        var first = await _worker.SaysAsync(task, o => o is { State: TaskState.Running, HealthOutput: not null });
        Assert.Equal((TaskHealth.Starting, "Exit code 1\nnot yet"), (first.Health, first.HealthOutput));

        _isWell = true;
        var before = _worker.Time.GetUtcNow();
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.Health == TaskHealth.Healthy);

        Assert.InRange(_worker.Time.GetUtcNow() - before, TimeSpan.Zero, TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task A_task_whose_probe_fails_repeatedly_is_unhealthy_with_the_last_output()
    {
        _isWell = true;
        var task = CreateProbedTask();
        _worker.Run(task);
        await _worker.SaysAsync(task, o => o.Health == TaskHealth.Healthy);

        _isWell = false;
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.Health == TaskHealth.Unhealthy);

        Assert.Equal("Exit code 1\nnot yet", _worker.FindStatus(task.Id)?.HealthOutput);
    }

    [Fact]
    public async Task Probing_ends_once_the_task_is_asked_to_stop()
    {
        _isWell = true;
        var task = CreateProbedTask();
        var runner = _worker.Run(task);
        await _worker.SaysAsync(task, o => o.Health == TaskHealth.Healthy);

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown });
        await _worker.ReachesAsync(task, TaskState.Shutdown);
        var requested = _requested;
        await _worker.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(requested, _requested);
    }

    [Fact]
    public async Task After_a_worker_restart_a_healthy_task_is_never_reported_as_starting()
    {
        var (task, container) = await RanBeforeAsync();

        _worker.Run(task with { Observed = TaskState.Running }, container);
        await _worker.AdvanceAsync(TimeSpan.FromMilliseconds(500));
        Assert.Null(_worker.FindStatus(task.Id));
        _isWell = true;
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id) is not null);

        Assert.Equal(
            (TaskState.Running, TaskHealth.Healthy),
            (_worker.FindStatus(task.Id)?.State, _worker.FindStatus(task.Id)?.Health)
        );
    }

    [Fact]
    public async Task After_a_restart_of_the_worker_a_task_that_has_become_unhealthy_is_reported()
    {
        var (task, container) = await RanBeforeAsync();

        _worker.Run(task with { Observed = TaskState.Running }, container);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id) is not null);

        Assert.Equal(TaskHealth.Unhealthy, _worker.FindStatus(task.Id)?.Health);
    }

    [Fact]
    public async Task A_task_on_the_nodes_own_network_is_probed_on_the_node()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var task = _worker.NewTask(
            Image,
            spec: new ContainerSpec(Image)
            {
                Namespaces = new LinuxNamespaces { Network = "host" },
                Probes = [new HealthProbe(HealthProbeType.Tcp, Port: ((IPEndPoint)listener.LocalEndpoint).Port)],
            }
        );

        _worker.Run(task);

        await _worker.SaysAsync(task, o => o.Health == TaskHealth.Healthy);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private async Task<(AssignedTask Task, ObservedTaskContainer Container)> RanBeforeAsync()
    {
        var task = CreateProbedTask();
        var body = ContainerCreateRequestBuilder.Build(task, WorkerNode.Cluster, Image, []);
        await _worker.Engine.Containers.CreateAsync(task.ContainerName, body, platform: null, Ct);
        await _worker.Engine.Containers.StartAsync(task.ContainerName, Ct);
        _worker.Time.Advance(TimeSpan.FromMinutes(5));
        return (task, ObservedTaskContainer.From(await _worker.Engine.Containers.InspectAsync(task.ContainerName, Ct)));
    }

    private AssignedTask CreateProbedTask() =>
        _worker.NewTask(
            Image,
            spec: new ContainerSpec(Image)
            {
                Probes =
                [
                    new HealthProbe(HealthProbeType.Command, Command: ["check"]) { Interval = TimeSpan.FromSeconds(2) },
                ],
            }
        );
}
