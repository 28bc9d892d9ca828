using Gantry.Host.Processes;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Probes;

namespace Gantry.Worker.Tasks;

/// <summary>The container of one task: what the runner last saw of it, and the calls that change it.</summary>
/// <param name="adopted">The container that the engine already had; null if there was none.</param>
internal sealed class TaskContainer(
    ObservedTaskContainer? adopted,
    TaskRunnerInbox inbox,
    TaskRunnerContext context,
    TimeProvider time
)
{
    private readonly LifecycleHookRunner _hooks = new(context.Engine, time);
    private volatile ContainerRun _run = new(
        new TaskHealthMonitor(context.Probes, time, isAdopted: adopted is { Phase: ContainerPhase.Running }),
        new RoutePortMonitor(context.HostNetwork, time),
        context.Processes
    );
    private volatile bool _isStale = adopted is not null && adopted.Phase != ContainerPhase.Created;
    private volatile bool _isProcessUnsure;
    private volatile bool _isMissed;
    private volatile bool _isStarting;

    /// <summary>The last known state; null if there is no container. Written only by the runner's own loop.</summary>
    public ObservedTaskContainer? Observed { get; private set; } = adopted;

    public ContainerRun Run => _run;

    /// <summary>Whether the container must be inspected before the next step is decided.</summary>
    public bool IsStale => _isStale;

    /// <summary>The process ended while the engine was down: its exit must be read once the engine is back.</summary>
    public bool IsMissed => _isMissed;

    /// <summary>Whether the container may run already, with addresses that <see cref="Observed"/> does not have yet.</summary>
    public bool IsStarting => _isStarting;

    private string IdOrName => Observed?.Id ?? inbox.Assignment.ContainerName;

    /// <summary>Thread-safe.</summary>
    public void MarkStale() => _isStale = true;

    /// <summary>Makes the runner ask the kernel whether the process still exists. Thread-safe.</summary>
    public void RequestProcessCheck()
    {
        _isProcessUnsure = true;

        // A runner that is already stale retries by itself, with growing intervals.
        if (!_isStale)
            inbox.Wake();
    }

    /// <summary>
    /// Does the check that was requested, if any. If the engine hangs or was killed, its containers keep running. If a
    /// container's process has ended, clients that get its address would be refused or hang.
    /// </summary>
    /// <returns>True if this check has found that the process ended.</returns>
    public bool CheckProcess()
    {
        if (!_isProcessUnsure)
            return false;
        _isProcessUnsure = false;
        if (!Run.HadProcess || Observed is null || Run.HasProcess(Observed))
            return false;

        Run.HadProcess = false;
        _isMissed = true;
        Observed = Observed with { Addresses = [] };
        return true;
    }

    /// <summary>Asks the engine. The caller passes the answer to <see cref="Observe"/>, or marks the container stale again.</summary>
    /// <exception cref="EngineException">The container is gone, or the engine has failed.</exception>
    public async Task<ObservedTaskContainer> InspectAsync(CancellationToken ct)
    {
        _isStale = false;
        _isMissed = false;
        return ObservedTaskContainer.From(await context.Engine.Containers.InspectAsync(IdOrName, ct));
    }

    public void Observe(ObservedTaskContainer found)
    {
        var isRunning = found.Phase == ContainerPhase.Running;
        Run.HadProcess = isRunning && Run.HasProcess(found);
        if (Run.HadProcess)
            Run.WatchProcess(found.Pid, OnProcessEnded);

        var hasEnded = Run.HasEnded(found);
        Observed = hasEnded ? found with { Addresses = [] } : found;
        _isStarting = false;
        if (isRunning && !hasEnded)
            Run.IsExitReported = false;
    }

    public void RecordCreation(string id) => Observed = new ObservedTaskContainer(id, ContainerPhase.Created);

    public void RecordRemoval()
    {
        Observed = null;
        _isStarting = false;
    }

    /// <param name="answeredHttp">Whether the previous process was unhealthy, but still answered.</param>
    public void RecordRestart(bool answeredHttp)
    {
        var health = new TaskHealthMonitor(context.Probes, time, isAdopted: false) { HasStarted = answeredHttp };
        var ports = new RoutePortMonitor(context.HostNetwork, time);
        _run = new ContainerRun(health, ports, context.Processes) { NeedsPostStart = true };
    }

    public async Task StartAsync(CancellationToken ct)
    {
        _isStarting = true;
        try
        {
            if (inbox.Assignment.Container.Networks.Count > 1)
                await context.StartingDnsClients.TrackAsync(() => context.Engine.Containers.StartAsync(IdOrName, ct));
            else
                await context.Engine.Containers.StartAsync(IdOrName, ct);
        }
        catch
        {
            _isStarting = false;
            throw;
        }
    }

    /// <returns>Why the hook has failed, for display; null if it has not.</returns>
    public Task<string?> RunPostStartAsync(CancellationToken ct) =>
        inbox.RunUnlessStoppingAsync(
            token => _hooks.RunAsync("post_start", inbox.Assignment.Container.PostStart, Observed, token),
            ct
        );

    public Task<string?> ReadLastOutputAsync(CancellationToken ct) =>
        ContainerOutputTailReader.ReadAsync(context.Engine, IdOrName, inbox.Assignment.Container.Tty, time, ct);

    public async Task StopAsync(CancellationToken ct)
    {
        await _hooks.RunBeforeStopAsync(inbox.Assignment.Container, Observed, ct);
        await context.Engine.Containers.StopAsync(IdOrName, inbox.Assignment.Container.EffectiveStopGracePeriod, ct);
        Failpoint.Hit("worker.after-stop");
        _isStale = true;
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        try
        {
            await context.LogSaver.SaveAsync(IdOrName, inbox.Assignment, ct);
            await context.Engine.Containers.RemoveAsync(IdOrName, force: true, volumes: true, ct);
            Failpoint.Hit("worker.after-remove");
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // Already removed before a crash, or by hand.
        }

        RecordRemoval();
    }

    private void OnProcessEnded()
    {
        // A task that must stop receives no traffic.
        if (!inbox.IsStopping)
            RequestProcessCheck();
    }
}
