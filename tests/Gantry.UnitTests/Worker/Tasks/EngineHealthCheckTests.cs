using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Engine;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>
/// A task with a <c>healthcheck</c> is ready when its command passes, not when the engine next runs it.
/// </summary>
public sealed class EngineHealthCheckTests : IAsyncDisposable
{
    private const string Image = "checked:1";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly WorkerNode _worker = new();
    private volatile bool _isWell = true;
    private int _checks;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_starting_task_is_healthy_before_the_engine_has_checked_it_and_early_failures_do_not_count()
    {
        _isWell = false;
        var task = CreateTask(healthyAfter: TimeSpan.FromDays(1), retries: 1);
        _worker.Run(task);
        await _worker.AdvanceUntilAsync(() => _checks > 40);
        Assert.Equal(TaskHealth.Starting, _worker.FindStatus(task.Id)?.Health);

        _isWell = true;
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.Health == TaskHealth.Healthy);

        Assert.True(_worker.FindStatus(task.Id)?.IsHealthProvisional);
    }

    [Fact]
    public async Task The_worker_stops_checking_once_the_engine_has_a_result()
    {
        var task = CreateTask(healthyAfter: Interval);
        await RunUntilConfirmedAsync(task);
        var checks = _checks;

        await _worker.AdvanceAsync(Interval * 2);

        Assert.Equal(checks, _checks);
    }

    [Fact]
    public async Task A_paused_task_stays_healthy_during_the_pause_and_after_it()
    {
        var task = CreateTask(healthyAfter: Interval, retries: 1);
        var runner = await RunUntilConfirmedAsync(task);

        var (paused, resumed) = await PauseAndResumeAsync(task, runner);

        Assert.Equal((TaskHealth.Healthy, TaskHealth.Healthy), (paused.Health, resumed.Health));
    }

    // The engine sends no event then: it has called the container unhealthy since the pause.
    [Fact]
    public async Task A_task_that_fails_after_a_pause_becomes_unhealthy()
    {
        var task = CreateTask(healthyAfter: Interval, retries: 1);
        await PauseAndResumeAsync(task, await RunUntilConfirmedAsync(task));

        _isWell = false;

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.Health == TaskHealth.Unhealthy);
    }

    [Fact]
    public async Task A_restarted_worker_does_not_report_a_healthy_task_as_starting()
    {
        var task = CreateTask(healthyAfter: TimeSpan.FromDays(1));
        var body = ContainerCreateRequestBuilder.Build(task, WorkerNode.Cluster, Image, []);
        await _worker.Engine.Containers.CreateAsync(task.ContainerName, body, platform: null, Ct);
        await _worker.Engine.Containers.StartAsync(task.ContainerName, Ct);
        var container = ObservedTaskContainer.From(
            await _worker.Engine.Containers.InspectAsync(task.ContainerName, Ct)
        );

        _worker.Run(task with { Observed = TaskState.Running }, container);

        Assert.Equal(TaskHealth.Healthy, (await _worker.SaysAsync(task, _ => true)).Health);
    }

    [Theory]
    [InlineData("CMD|a|b", null, "a|b")]
    [InlineData("CMD-SHELL|a b", null, "/bin/sh|-c|a b")]
    [InlineData("CMD-SHELL|a b", "bash|-ec", "bash|-ec|a b")]
    [InlineData("NONE", null, null)]
    public void The_worker_runs_the_command_that_the_engine_would(string test, string? shell, string? expected)
    {
        var config = new ContainerConfig
        {
            Healthcheck = new HealthcheckConfig { Test = test.Split('|') },
            Shell = shell?.Split('|'),
        };

        Assert.Equal(expected?.Split('|'), HealthCheckProbeMapper.ToProbe(config)?.Command);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private AssignedTask CreateTask(TimeSpan healthyAfter, int? retries = null)
    {
        _worker.Engine.AddLocalImage(Image, new SimulatedImage { HealthyAfter = healthyAfter, Exec = _ => Check() });
        return _worker.NewTask(
            Image,
            spec: new ContainerSpec(Image)
            {
                HealthCheck = new HealthCheck(["CMD", "check"], Interval, Retries: retries),
            }
        );
    }

    private SimulatedCommandResult Check()
    {
        Interlocked.Increment(ref _checks);
        return new SimulatedCommandResult(_isWell ? 0 : 1, "");
    }

    private async Task<TaskRunner> RunUntilConfirmedAsync(AssignedTask task)
    {
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);
        await _worker.AdvanceAsync(Interval);
        runner.MarkStale();
        await _worker.SaysAsync(task, o => o is { Health: TaskHealth.Healthy, IsHealthProvisional: false });
        return runner;
    }

    private async Task<(ObservedTaskStatus Paused, ObservedTaskStatus Resumed)> PauseAndResumeAsync(
        AssignedTask task,
        TaskRunner runner
    )
    {
        await _worker.Engine.Containers.PauseAsync(task.ContainerName, Ct);
        runner.MarkStale();
        await _worker.SaysAsync(task, o => o.IsPaused);
        await _worker.AdvanceAsync(Interval * 2);
        var paused = await _worker.SaysAsync(task, o => o.IsPaused);
        await _worker.Engine.Containers.ResumeAsync(task.ContainerName, Ct);
        runner.MarkStale();
        return (paused, await _worker.SaysAsync(task, o => !o.IsPaused));
    }
}
