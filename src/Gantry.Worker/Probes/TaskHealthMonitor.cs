using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Probes;

/// <summary>Determines the health of one task's container. Owned by the task's runner.</summary>
/// <remarks>
/// The task's probes decide if it has any, and otherwise the engine's health check. The engine has no result for a
/// whole interval after a start and after a pause, so the worker runs the same command itself until it has one.
/// </remarks>
/// <param name="isAdopted">The container was already running when this process started.</param>
internal sealed class TaskHealthMonitor(ProbeRunner probeRunner, TimeProvider time, bool isAdopted)
{
    /// <summary>A check that the engine runs this often needs no earlier one.</summary>
    private static readonly TimeSpan ShortInterval = TimeSpan.FromSeconds(1);

    private readonly TaskProbeMonitor _probes = new(probeRunner, time, isAdopted ? null : ProbeSummary.Starting);
    private TaskProbeMonitor? _interim;

    /// <summary>
    /// The health at the last <see cref="FollowAsync"/>. Null means that what the previous process reported still
    /// applies.
    /// </summary>
    public ProbeSummary? Result { get; private set; } = isAdopted ? null : ProbeSummary.Starting;

    /// <summary>
    /// Whether only the worker's own run of the health check has passed, and the engine has no result.
    /// </summary>
    public bool IsProvisional => _interim is not null && Result?.Health == TaskHealth.Healthy;

    /// <summary>
    /// Starts or stops probing as the container requires, and updates <see cref="Result"/>. Idempotent.
    /// </summary>
    /// <param name="onChanged">Called when this method must be called again.</param>
    public async Task FollowAsync(
        AssignedTask task,
        ObservedTaskContainer? container,
        Action onChanged,
        CancellationToken ct
    )
    {
        if (task.Container.Probes.Count > 0)
        {
            await _probes.FollowAsync(task.Container.Probes, task, container, onChanged, ct);
            Result = _probes.Result;
        }
        else if (
            container is { Phase: ContainerPhase.Running, Health: TaskHealth.Starting, HealthCheck: { } check }
            && (check.Interval > ShortInterval || GetKnownHealth(task)?.Health != TaskHealth.Starting)
        )
        {
            _interim ??= new TaskProbeMonitor(probeRunner, time, GetKnownHealth(task)) { IsAheadOfEngine = true };
            await _interim.FollowAsync([check], task, container, onChanged, ct);
            Result = _interim.Result is { } result
                ? result with
                {
                    Output = container.HealthOutput ?? result.Output,
                }
                : null;
        }
        else if (container is not null)
        {
            await StopAsync();
            Result = new ProbeSummary(container.Health, container.HealthOutput);
        }
        else
        {
            await StopAsync();
        }
    }

    /// <summary>Whether a failed check counts at once.</summary>
    public bool HasStarted { private get; set; }

    /// <summary>Whether <see cref="ApplyStartTimeout"/> will change with time alone.</summary>
    public bool IsDeferringFailure { get; private set; }

    /// <summary>Returns the health to report, given <see cref="AssignedTask.StartTimeout"/>.</summary>
    public TaskHealth ApplyStartTimeout(TaskHealth found, AssignedTask task, ObservedTaskContainer container)
    {
        HasStarted |= found == TaskHealth.Healthy;
        IsDeferringFailure =
            found == TaskHealth.Unhealthy
            && !HasStarted
            && container.Phase == ContainerPhase.Running
            && time.GetUtcNow() - container.StartedAt < task.StartTimeout;
        return IsDeferringFailure ? TaskHealth.Starting : found;
    }

    /// <summary>Stops probing and waits for running probes.</summary>
    public async Task StopAsync()
    {
        await _probes.StopAsync();
        await (_interim?.StopAsync() ?? Task.CompletedTask);
        _interim = null;
    }

    // A container that was only created has no health yet, and the manager knows none of a task that never ran.
    private ProbeSummary? GetKnownHealth(AssignedTask task) =>
        Result switch
        {
            { Health: TaskHealth.None } => ProbeSummary.Starting,
            null when task.Observed < TaskState.Running => ProbeSummary.Starting,
            _ => Result,
        };
}
