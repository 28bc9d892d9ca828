using Gantry.Model.Faults;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Probes;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>Reconciles one task with its desired state, one <see cref="TaskRunnerStep"/> at a time, and reports its status.</summary>
internal sealed partial class TaskRunner(
    AssignedTask task, ObservedTaskContainer? container, TaskRunnerContext node, Action<TaskId> started, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(10);

    private readonly WakeSignal _wake = new();
    private readonly TaskPreparer _preparation = new(node, log);
    private readonly ConnectionDrainer _drain = new(node, time);
    private readonly LifecycleHookRunner _hooks = new(node, time);
    private readonly InitContainerRunner _init = new(node, () => started(task.Id), time, log);
    private readonly InterruptibleStep _longStep = new();
    private readonly TaskHealthMonitor _probes = new(node.Probes, time, isAdopted: container is { Phase: ContainerPhase.Running });
    private readonly ClientAttachGate _client = new(time);
    private volatile AssignedTask _wanted = task;
    private volatile bool _isStale = container is not null and not { Phase: ContainerPhase.Created };
    private volatile bool _isProcessUnsure;
    private volatile bool _isMissed;
    private ObservedTaskContainer? _container = container;
    private ObservedTaskStatus _observed = new(task.Observed, time.GetUtcNow());
    private string? _lastOutput;
    private bool _hadProcess;
    private int _watchedPid;
    private volatile int _endedPid;
    private bool _isTold;
    private bool _isStarted;

    public TaskId Id => _wanted.Id;

    public AssignedTask Wanted => _wanted;

    /// <summary>The last known state of the container. Written only by the runner's own loop.</summary>
    public ObservedTaskContainer? Container => _container;

    /// <summary>The addresses from which the task sends DNS queries.</summary>
    public IReadOnlyList<TaskAddress> ClientAddresses => _init.Addresses ?? _container?.Addresses ?? [];

    /// <summary>The process ended while the engine was down: its exit must be read once the engine is back.</summary>
    public bool IsMissed => _isMissed;

    /// <summary>The task has ended and its container is removed.</summary>
    public bool IsFinished => _observed.State.IsTerminal() && _observed.IsContainerGone;

    public void SetDesired(AssignedTask wanted)
    {
        var before = _wanted.Desired;
        _wanted = wanted;
        if (wanted.Desired == before)
            return;
        _longStep.SetStopping(wanted.Desired >= DesiredTaskState.Shutdown);
        _wake.Signal();
    }

    /// <inheritdoc cref="ClientAttachGate.TryOpen"/>
    public bool TryRelease() => _client.TryOpen(_wake.Signal);

    /// <summary>Tells the runner that the container has changed.</summary>
    public void MarkStale()
    {
        _isStale = true;
        _wake.Signal();
    }

    /// <summary>Tells the runner that the rules of published ports have changed.</summary>
    public void CheckPublished()
    {
        if (_container is { Phase: ContainerPhase.Running } view && node.Published.Contains(view.Addresses) is { } isPublished && isPublished != _observed.IsPublished)
            _wake.Signal();
    }

    /// <summary>
    /// Notifies the runner that the container's process may have exited, although the engine has not reported it yet.
    /// </summary>
    public void CheckProcess()
    {
        _isProcessUnsure = true;

        // A runner that is already stale retries by itself, with growing intervals.
        if (!_isStale)
            _wake.Signal();
    }

    public async Task RunAsync(CancellationToken ct)
    {
        await RunLoopAsync(ct);
        await _probes.StopAsync();
    }

    private async Task RunLoopAsync(CancellationToken ct)
    {
        var retry = InitialRetryDelay;
        while (!ct.IsCancellationRequested && !IsFinished)
        {
            try
            {
                while (await AdvanceAsync(turn: null, ct))
                    retry = InitialRetryDelay;
                if (!IsFinished)
                    await (_client.IsHolding ? _wake.ConsumeAsync(InitialRetryDelay, time, ct) : _wake.ConsumeAsync(ct));
            }
            catch (Exception) when (ct.IsCancellationRequested)
            {
                // A request to the engine that is cancelled halfway may end with an IOException, too.
                return;
            }
            catch (OperationCanceledException)
            {
                // Only a long step was interrupted: check the desired state again.
            }
            catch (Exception failure)
            {
                // Loop boundary: one task's failure must not stop the worker, and a task is never given up silently.
                LogFailed(_wanted.ContainerName, failure);
                _isStale = true;
                ReportProblem(failure.Message);
                await _wake.WaitAsync(retry, time, ct);
                retry = retry * 2 < MaxRetryDelay ? retry * 2 : MaxRetryDelay;
            }
        }
    }

    /// <param name="turn">The start turn of a container that was just created; null if none is held.</param>
    /// <returns>True if a step was done and the next should be decided; false if there is nothing to do.</returns>
    private async Task<bool> AdvanceAsync(IDisposable? turn, CancellationToken ct)
    {
        if (_isProcessUnsure)
            FindProcess();
        if (_isStale)
            await InspectAsync(ct);
        await _probes.FollowAsync(_wanted, _container, _wake.Signal, ct);

        switch (TaskRunnerStep.Decide(_client.GetDesiredState(_wanted, _container), _observed.State, _container))
        {
            case TaskRunnerStep.Prepare:
                using (var made = await PrepareAsync(ct))
                    return made is null || await AdvanceAsync(made, ct);
            case TaskRunnerStep.Start:
                await StartAsync(turn, ct);
                return true;
            case TaskRunnerStep.Stop:
                await _drain.RunAsync(() => _wanted, _container, ct);
                await _hooks.RunBeforeStopAsync(_wanted.Container, _container, ct);
                await node.Engine.Containers.StopAsync(ContainerKey, _wanted.Container.EffectiveStopGracePeriod, ct);
                Failpoint.Hit("worker.after-stop");
                _isStale = true;
                return true;
            case TaskRunnerStep.Remove:
                await RemoveAsync(ct);
                return true;
            case TaskRunnerStep.ReportState settle:
                return await ApplyStateAsync(settle, ct);
            default:
                throw new InvalidOperationException("Unexpected task step.");
        }
    }

    private async Task<bool> ApplyStateAsync(TaskRunnerStep.ReportState settle, CancellationToken ct)
    {
        if (settle.State == TaskState.Running && _observed.State < TaskState.Running && await RunPostStartAsync(ct) is { } problem)
        {
            End(TaskState.Failed, problem);
            return true;
        }

        await ReadOutputAsync(settle, ct);
        return ApplyState(settle);
    }

    private Task<string?> RunPostStartAsync(CancellationToken ct) =>
        _longStep.RunAsync(token => _hooks.RunAsync("post_start", _wanted.Container.PostStart, _container, token), ct);

    /// <returns>False if the task has failed.</returns>
    private async Task<bool> RunPreStartAsync(CancellationToken ct)
    {
        void ReportStep(string text) => Report(_observed with { State = TaskState.Starting, Message = text, At = time.GetUtcNow() }, isUrgent: true);
        if (await _longStep.RunAsync(token => _init.RunAsync(_wanted, ReportStep, token), ct) is not { } failure)
            return true;
        _observed = _observed with { LastOutput = failure.Output };
        End(TaskState.Failed, failure.Message);
        return false;
    }

    private async Task ReadOutputAsync(TaskRunnerStep.ReportState settle, CancellationToken ct)
    {
        if (_lastOutput is not null || _observed.State.IsTerminal() || _container is not { } view)
            return;
        if (settle.State == TaskState.Failed || view.Health == TaskHealth.Unhealthy || _probes.Result?.Health == TaskHealth.Unhealthy)
            _lastOutput = await ContainerOutputTailReader.ReadAsync(node.Engine, ContainerKey, _wanted.Container.Tty, time, ct);
    }

    private string ContainerKey => _container?.Id ?? _wanted.ContainerName;

    // If the engine hangs or was killed, its containers keep running. If a container's process has ended, nothing
    // answers at its address any more, and clients that get the address would be refused or hang.
    private void FindProcess()
    {
        _isProcessUnsure = false;
        if (!_hadProcess || _container is not { } view || HasProcess(view))
            return;
        (_hadProcess, _isMissed) = (false, true);
        _container = view with { Addresses = [] };
        Report(_observed with { Addresses = [], At = time.GetUtcNow() }, isUrgent: true);
    }

    private async Task InspectAsync(CancellationToken ct)
    {
        (_isStale, _isMissed) = (false, false);
        try
        {
            var found = ObservedTaskContainer.From(await node.Engine.Containers.InspectAsync(ContainerKey, ct));
            _hadProcess = found.Phase == ContainerPhase.Running && HasProcess(found);
            if (_hadProcess)
                WatchProcess(found.Pid);

            // The engine notices later than the kernel.
            _container = found.Phase == ContainerPhase.Running && found.Pid == _endedPid ? found with { Addresses = [] } : found;
        }
        catch (EngineException gone) when (gone.IsNotFound)
        {
            _container = null;
        }
        catch
        {
            _isStale = true;
            throw;
        }
    }

    private bool HasProcess(ObservedTaskContainer view) => view.Pid != _endedPid && node.HasProcess(view);

    private void WatchProcess(int pid)
    {
        if (pid == _watchedPid)
            return;
        _watchedPid = pid;
        node.WhenProcessEnds(pid, () =>
        {
            _endedPid = pid;

            // A task that must stop receives no traffic.
            if (_wanted.Desired < DesiredTaskState.Shutdown)
                CheckProcess();
        });
    }

    /// <returns>The start turn in which it was created, for the next step; null if it was not created.</returns>
    private async Task<IDisposable?> PrepareAsync(CancellationToken ct)
    {
        try
        {
            Report(_observed with { State = TaskState.Preparing, Message = "Preparing the container.", PullingSince = null }, isUrgent: false);
            var prepared = await _longStep.RunAsync(token => _preparation.RunAsync(_wanted, ReportProgress, ReportProblem, token), ct);
            Failpoint.Hit("worker.after-create");
            _container = new ObservedTaskContainer(prepared.Id, ContainerPhase.Created);
            _observed = prepared.ApplyTo(_observed with { State = TaskState.Preparing, PullingSince = null });
            return prepared.Turn;
        }
        catch (EngineException refused) when (refused.Failure is EngineFailureReason.Refused or EngineFailureReason.Unsupported)
        {
            End(TaskState.Failed, refused.Message);
            return null;
        }
        catch (EngineException stalled) when (stalled.Failure == EngineFailureReason.PullStalled)
        {
            // Trying again here could take for ever, while another node may reach the registry.
            End(TaskState.Rejected, stalled.Message);
            return null;
        }
    }

    private async Task StartAsync(IDisposable? turn, CancellationToken ct)
    {
        if (await node.Handover.FindBlockerAsync(_wanted, ct) is { } blocker)
        {
            ReportProblem(blocker);
            await _wake.ConsumeAsync(StorageHandoverCheck.Interval, time, ct);
            return;
        }

        // Other containers must not wait for the turn while init containers run.
        var hasInit = _wanted.Container.PreStart.Count > 0;
        if (hasInit)
            turn?.Dispose();
        if (hasInit && !await RunPreStartAsync(ct))
            return;

        using var ownTurn = turn is null || hasInit ? await node.Turns.AcquireAsync(ct) : null;
        _observed = _observed with { State = TaskState.Starting };
        try
        {
            Failpoint.Hit("worker.before-start");
            Task StartAsync() => node.Engine.Containers.StartAsync(ContainerKey, ct);
            await (_wanted.Container.Networks.Count > 1 ? node.StartOnSeveralNetworks(StartAsync) : StartAsync());
            Failpoint.Hit("worker.after-start");
            _isStale = true;
        }
        catch (EngineException refused) when (refused.Failure == EngineFailureReason.Refused)
        {
            End(TaskState.Failed, refused.Message);
        }
    }

    private async Task RemoveAsync(CancellationToken ct)
    {
        await _init.RemoveAsync(_wanted, ct);
        try
        {
            await node.Engine.Containers.RemoveAsync(ContainerKey, force: true, volumes: true, ct);
            Failpoint.Hit("worker.after-remove");
        }
        catch (EngineException gone) when (gone.IsNotFound)
        {
            // Already removed before a crash, or by hand.
        }

        _container = null;
    }

    private void End(TaskState state, string message) =>
        Report(_observed with { State = state, Message = message, At = time.GetUtcNow(), IsContainerGone = _container is null, PullingSince = null }, isUrgent: true);

    /// <returns>True if the state changed, so that another step may follow (stopped, then removed).</returns>
    private bool ApplyState(TaskRunnerStep.ReportState settle)
    {
        if (settle.State == TaskState.Running && AreProbesUnsure)
            return false;

        var seen = _observed.State.IsTerminal() ? _observed : BuildStatus(settle);
        seen = seen with { IsContainerGone = seen.IsContainerGone || settle.IsContainerGone };

        if (IsKnown(seen))
            return false;
        if (!_isStarted && seen.State == TaskState.Running)
            started(Id);
        _isStarted = seen.State == TaskState.Running;
        Report(seen with { At = time.GetUtcNow() }, isUrgent: true);
        return true;
    }

    // Until then the health known before this process started still applies.
    private bool AreProbesUnsure => _probes.Result is null;

    private ObservedTaskStatus BuildStatus(TaskRunnerStep.ReportState settle)
    {
        var seen = _observed with { State = settle.State, Message = settle.Message, LastOutput = _lastOutput };
        if (_container is not { } view)
            return seen;

        // A process that is shutting down no longer answers health checks, which is not a failure.
        if (_wanted.Desired >= DesiredTaskState.Shutdown)
            return view.Describe(seen);
        var health = _probes.Result ?? new ProbeSummary(seen.Health, seen.HealthOutput);
        return view.Describe(seen) with
        {
            Health = health.Health,
            IsHealthProvisional = _probes.IsProvisional,
            HealthOutput = health.Output ?? seen.HealthOutput,
            IsPublished = node.Published.Contains(view.Addresses) ?? _wanted.Observed == TaskState.Running,
        };
    }

    // The manager already knows how a task ended that ended before this process started. This process knows only the
    // state, and must not overwrite the rest.
    private bool IsKnown(ObservedTaskStatus seen) =>
        _isTold ? seen.HasSameContent(_observed) : _observed.State.IsTerminal() && _wanted.Observed.IsTerminal() && !seen.IsContainerGone;

    private void ReportProgress(string text) => Report(
        _observed with { State = TaskState.Preparing, Message = text, At = time.GetUtcNow(), PullingSince = _observed.PullingSince ?? time.GetUtcNow() }, isUrgent: false);

    // Until the container was inspected, a report would overwrite what the manager knows.
    private void ReportProblem(string message)
    {
        if ((_isTold || _container is null) && message != _observed.Message)
            Report(_observed with { Message = message, At = time.GetUtcNow() }, isUrgent: true);
    }

    private void Report(ObservedTaskStatus seen, bool isUrgent)
    {
        _isTold = true;
        _observed = seen;
        if (seen.State.IsTerminal())
            node.Files.Remove(Id);
        node.Outbox.Put(new ReportedTaskStatus(Id, seen), isUrgent);
    }

    [LoggerMessage(LogLevel.Warning, "Handling container {Container} failed; retrying")]
    private partial void LogFailed(string container, Exception failure);
}
