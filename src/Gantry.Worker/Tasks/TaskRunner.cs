using Gantry.Host.Processes;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Probes;
using Gantry.Worker.ProjectFiles;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Reconciles one task with its desired state, one <see cref="TaskRunnerStep"/> at a time, and reports its status.
/// </summary>
internal sealed partial class TaskRunner(
    AssignedTask task,
    ObservedTaskContainer? container,
    TaskRunnerContext context,
    Action<TaskId> onStarted,
    TimeProvider time,
    ILogger log
)
{
    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));

    private readonly WakeSignal _wake = new();
    private readonly TaskPreparer _preparer = new(context, log);
    private readonly ConnectionDrainer _drain = new(context, time);
    private readonly LifecycleHookRunner _hooks = new(context, time);
    private readonly InitContainerRunner _init = new(context, () => onStarted(task.Id), time, log);
    private readonly InterruptibleStep _longStep = new();
    private readonly LocalRestarter _restarter = new(context.Engine, time);
    private TaskHealthMonitor _probes = new(
        context.Probes,
        time,
        isAdopted: container is { Phase: ContainerPhase.Running }
    );
    private readonly ClientAttachGate _client = new(time);
    private volatile AssignedTask _desired = task;
    private volatile bool _isStale = container is not null and not { Phase: ContainerPhase.Created };
    private volatile bool _isProcessUnsure;
    private volatile bool _isMissed;
    private ObservedTaskContainer? _container = container;
    private ObservedTaskStatus _observed = new(task.Observed, time.GetUtcNow()) { LocalRestarts = task.LocalRestarts };
    private string? _lastOutput;
    private bool _hadProcess;
    private int _watchedPid;
    private volatile int _endedPid;
    private bool _isReported;
    private bool _isStarted;
    private bool _needsPostStart;
    private bool _mayRestart;
    private volatile bool _isExitReported;

    public TaskId Id => _desired.Id;

    public InterruptionDetector Interruption { get; } = new(context.Engine, time);

    public AssignedTask Wanted => _desired;

    /// <summary>The last known state of the container. Written only by the runner's own loop.</summary>
    public ObservedTaskContainer? Container => _container;

    /// <summary>The addresses from which the task sends DNS queries.</summary>
    public IReadOnlyList<TaskAddress> ClientAddresses => _init.Addresses ?? _container?.Addresses ?? [];

    /// <summary>The process ended while the engine was down: its exit must be read once the engine is back.</summary>
    public bool IsMissed => _isMissed;

    /// <summary>Whether the task has ended and its container is removed.</summary>
    public bool IsFinished => _observed.State.IsTerminal() && _observed.IsContainerGone;

    public void SetDesired(AssignedTask desired)
    {
        var before = _desired;
        _desired = desired;
        if (desired.Desired == before.Desired && desired.AwaitsStartApproval == before.AwaitsStartApproval)
            return;
        _longStep.SetStopping(desired.Desired >= DesiredTaskState.Shutdown);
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

    /// <summary>Tells the runner that no manager is reachable right now.</summary>
    public void AllowLocalRestart()
    {
        if (!_isExitReported)
            return;
        Volatile.Write(ref _mayRestart, true);
        _wake.Signal();
    }

    /// <summary>Tells the runner that the rules of published ports have changed.</summary>
    public void CheckPublished()
    {
        if (
            _container is { Phase: ContainerPhase.Running } observed
            && context.Published.Contains(observed.Addresses) is { } isPublished
            && isPublished != _observed.IsPublished
        )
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
        var retries = 0;
        while (!ct.IsCancellationRequested && !IsFinished)
        {
            try
            {
                while (await AdvanceAsync(lease: null, ct))
                    retries = 0;
                if (!IsFinished)
                    await (
                        _client.IsHolding || (_probes.IsDeferringFailure && _observed.State == TaskState.Running)
                            ? _wake.ConsumeAsync(RetryBackoff.Initial, time, ct)
                            : _wake.ConsumeAsync(ct)
                    );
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
            catch (Exception ex)
            {
                // Loop boundary: one task's failure must not stop the worker, and a task is never given up silently.
                LogFailed(_desired.ContainerName, ex);
                _isStale = true;
                ReportProblem(ex.Message);
                await _wake.ConsumeAsync(RetryBackoff.GetDelay(retries++), time, ct);
            }
        }
    }

    /// <param name="lease">The start turn of a container that was just created; null if none is held.</param>
    /// <returns>True if a step was done and the next should be decided; false if there is nothing to do.</returns>
    private async Task<bool> AdvanceAsync(IDisposable? lease, CancellationToken ct)
    {
        if (_isProcessUnsure)
            FindProcess();
        if (_isStale)
            await InspectAsync(ct);
        await _probes.FollowAsync(_desired, _container, _wake.Signal, ct);

        var desired = _desired;
        switch (TaskRunnerStep.Decide(_client.GetDesiredState(desired, _container), _observed.State, _container))
        {
            case TaskRunnerStep.Prepare:
                using (var created = await PrepareAsync(ct))
                    return created is null || await AdvanceAsync(created, ct);
            case TaskRunnerStep.Start when desired.AwaitsStartApproval:
                RequestStartApproval();
                return false;
            case TaskRunnerStep.Start:
                await StartAsync(lease, ct);
                return true;
            case TaskRunnerStep.Stop:
                await _drain.RunAsync(() => _desired, _container, ct);
                await _hooks.RunBeforeStopAsync(_desired.Container, _container, ct);
                await context.Engine.Containers.StopAsync(
                    ContainerKey,
                    _desired.Container.EffectiveStopGracePeriod,
                    ct
                );
                Failpoint.Hit("worker.after-stop");
                _isStale = true;
                return true;
            case TaskRunnerStep.Remove:
                await RemoveAsync(ct);
                return true;
            case TaskRunnerStep.ReportState report:
                return await HoldExitAsync(report, ct) ?? await ApplyStateAsync(report, ct);
            default:
                throw new InvalidOperationException("Unexpected task step.");
        }
    }

    /// <summary>
    /// A final state cannot be taken back. So a container's exit ends its task only once a manager, which can replace
    /// the task, has stored that it has no addresses any more. Until then the worker may restart the container.
    /// </summary>
    /// <returns>Null if the state is to be reported; otherwise whether a step was done.</returns>
    private async Task<bool?> HoldExitAsync(TaskRunnerStep.ReportState exit, CancellationToken ct)
    {
        var (desired, mayRestart) = (_desired, Interlocked.Exchange(ref _mayRestart, false));
        if (_observed.State != TaskState.Running || _container is not { } exited || !_restarter.Covers(desired, exited))
            return null;
        if (_restarter.IsDue(desired, exited) is not { } isDue)
        {
            if (_observed.LocalRestarts is { } restarts)
                _observed = _observed with { LocalRestarts = restarts with { IsExhausted = true } };
            return null;
        }

        if (!_isExitReported)
            ReportExit();
        if (context.Outbox.IsStored(Id, _wake.Signal))
            return null;
        return isDue && mayRestart ? await RestartAsync(desired, exited, exit.Message, ct) : false;
    }

    /// <inheritdoc cref="HoldExitAsync" path="/returns"/>
    private async Task<bool?> RestartAsync(
        AssignedTask desired,
        ObservedTaskContainer exited,
        string reason,
        CancellationToken ct
    )
    {
        using var turn = await context.Turns.AcquireAsync(ct);
        try
        {
            if (await _restarter.HasSharedStorageAsync(desired, exited.Id, ct))
                return null;
            if (await context.Handover.FindBlockerAsync(desired, ct) is not null)
                return false;
            await context.ProjectMounts.BeginStartAsync(desired, isRestart: true, ct);
            await _restarter.PrepareAsync(desired, exited, ct);
            LogRestarting(desired.ContainerName, reason);
            Interruption.RecordRestart();

            // Set before the start, which can succeed although its request fails.
            _observed = _observed with { LocalRestarts = new((_observed.LocalRestarts?.Count ?? 0) + 1, reason) };
            _probes = new TaskHealthMonitor(context.Probes, time, isAdopted: false);
            (_isStarted, _isExitReported, _needsPostStart, _lastOutput, _isStale) = (false, false, true, null, true);
            await StartContainerAsync(ct);
            return true;
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            LogNotRestarted(desired.ContainerName, ex.Message);
            return null;
        }
        finally
        {
            context.ProjectMounts.EndStart(Id);
        }
    }

    private void ReportExit()
    {
        _isExitReported = true;
        Report(_observed with { Addresses = [], HasExited = true, At = time.GetUtcNow() }, isUrgent: true);
    }

    private async Task<bool> ApplyStateAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        if (
            report.State == TaskState.Running
            && (_observed.State < TaskState.Running || _needsPostStart)
            && await RunPostStartAsync(ct) is { } problem
        )
        {
            End(TaskState.Failed, problem);
            return true;
        }

        _needsPostStart = false;
        await ReadOutputAsync(report, ct);
        return ApplyState(report);
    }

    private Task<string?> RunPostStartAsync(CancellationToken ct) =>
        _longStep.RunAsync(token => _hooks.RunAsync("post_start", _desired.Container.PostStart, _container, token), ct);

    /// <returns>False if the task has failed.</returns>
    private async Task<bool> RunPreStartAsync(CancellationToken ct)
    {
        void ReportStep(string text) =>
            Report(
                _observed with
                {
                    State = TaskState.Starting,
                    Message = text,
                    At = time.GetUtcNow(),
                },
                isUrgent: true
            );
        if (await _longStep.RunAsync(token => _init.RunAsync(_desired, ReportStep, token), ct) is not { } failure)
            return true;
        _observed = _observed with { LastOutput = failure.Output };
        End(TaskState.Failed, failure.Message);
        return false;
    }

    private async Task ReadOutputAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        if (_lastOutput is not null || _observed.State.IsTerminal() || _container is not { } observed)
            return;
        if (
            report.State == TaskState.Failed
            || GetHealthToReport(_probes.Result?.Health ?? observed.Health, observed) == TaskHealth.Unhealthy
        )
            _lastOutput = await ContainerOutputTailReader.ReadAsync(
                context.Engine,
                ContainerKey,
                _desired.Container.Tty,
                time,
                ct
            );
    }

    private string ContainerKey => _container?.Id ?? _desired.ContainerName;

    // If the engine hangs or was killed, its containers keep running. If a container's process has ended, nothing
    // answers at its address any more, and clients that get the address would be refused or hang.
    private void FindProcess()
    {
        _isProcessUnsure = false;
        if (!_hadProcess || _container is not { } observed || HasProcess(observed))
            return;
        (_hadProcess, _isMissed) = (false, true);
        _container = observed with { Addresses = [] };
        ReportExit();
    }

    private async Task InspectAsync(CancellationToken ct)
    {
        (_isStale, _isMissed) = (false, false);
        try
        {
            var found = ObservedTaskContainer.From(await context.Engine.Containers.InspectAsync(ContainerKey, ct));
            if (_desired.Desired == DesiredTaskState.Running && !_observed.State.IsTerminal())
                found = found with { IsInterrupted = await Interruption.IsInterruptedAsync(found, ct) };
            Observe(found);
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            _container = null;
        }
        catch
        {
            _isStale = true;
            throw;
        }
    }

    private void Observe(ObservedTaskContainer found)
    {
        var isRunning = found.Phase == ContainerPhase.Running;
        _hadProcess = isRunning && HasProcess(found);
        if (isRunning)
            _restarter.RecordRunning(found);
        if (_hadProcess)
            WatchProcess(found.Pid);

        var hasEnded = HasEnded(found);
        _container = hasEnded ? found with { Addresses = [] } : found;
        if (isRunning && !hasEnded)
            _isExitReported = false;
    }

    private bool HasProcess(ObservedTaskContainer observed) =>
        observed.Pid != _endedPid && context.HasProcess(observed);

    // The engine notices later than the kernel.
    private bool HasEnded(ObservedTaskContainer observed) =>
        observed is { Phase: ContainerPhase.Running, Pid: > 0 } && observed.Pid == _watchedPid && !HasProcess(observed);

    private void WatchProcess(int pid)
    {
        if (pid == _watchedPid)
            return;
        _watchedPid = pid;
        context.WhenProcessEnds(pid, () =>
        {
            _endedPid = pid;

            // A task that must stop receives no traffic.
            if (_desired.Desired < DesiredTaskState.Shutdown)
                CheckProcess();
        });
    }

    /// <returns>
    /// The start turn in which the container was created, for the next step; null if it was not created.
    /// </returns>
    private async Task<IDisposable?> PrepareAsync(CancellationToken ct)
    {
        try
        {
            Report(
                _observed with
                {
                    State = TaskState.Preparing,
                    Message = "Preparing the container.",
                    PullingSince = null,
                },
                isUrgent: false
            );
            var prepared = await _longStep.RunAsync(
                token => _preparer.RunAsync(_desired, ReportProgress, ReportProblem, token),
                ct
            );
            Failpoint.Hit("worker.after-create");
            _container = new ObservedTaskContainer(prepared.Id, ContainerPhase.Created);
            _observed = prepared.ApplyTo(_observed with { State = TaskState.Preparing, PullingSince = null });
            return prepared.Turn;
        }
        catch (EngineException ex) when (ex.Failure is EngineFailureReason.Refused or EngineFailureReason.Unsupported)
        {
            End(TaskState.Failed, ex.Message);
            return null;
        }
        catch (EngineException ex) when (ex.Failure is EngineFailureReason.PullStalled or EngineFailureReason.NodeFault)
        {
            // Trying again here could take for ever, while another node may succeed.
            End(TaskState.Rejected, ex.Message);
            return null;
        }
    }

    private void RequestStartApproval()
    {
        if (_observed.State < TaskState.Starting)
            Report(
                _observed with
                {
                    State = TaskState.Starting,
                    Message = "Starting the container.",
                    At = time.GetUtcNow(),
                },
                isUrgent: true
            );
    }

    private async Task StartAsync(IDisposable? lease, CancellationToken ct)
    {
        if (await context.Handover.FindBlockerAsync(_desired, ct) is { } blocker)
        {
            ReportProblem(blocker);
            await _wake.ConsumeAsync(StorageHandoverCheck.Interval, time, ct);
            return;
        }

        var check = await context.ProjectMounts.BeginStartAsync(_desired, isRestart: false, ct);
        _observed = _observed with
        {
            AwaitedTasks = check.AwaitedTasks,
            EngineWarnings = [.. _observed.EngineWarnings.Union(check.Warnings)],
        };
        if (check.WaitReason is { } reason)
        {
            if (reason != _observed.Message)
                Report(_observed with { Message = reason, At = time.GetUtcNow() }, isUrgent: true);
            await _wake.ConsumeAsync(ProjectMountProvisioner.Interval, time, ct);
            return;
        }

        try
        {
            await StartWithInitAsync(lease, ct);
        }
        finally
        {
            context.ProjectMounts.EndStart(Id);
        }
    }

    private async Task StartWithInitAsync(IDisposable? lease, CancellationToken ct)
    {
        // Other containers must not wait for the turn while init containers run.
        var hasInit = _desired.Container.PreStart.Count > 0;
        if (hasInit)
            lease?.Dispose();
        if (hasInit && !await RunPreStartAsync(ct))
            return;

        using var ownTurn = lease is null || hasInit ? await context.Turns.AcquireAsync(ct) : null;
        _observed = _observed with { State = TaskState.Starting };
        try
        {
            Failpoint.Hit("worker.before-start");
            await StartContainerAsync(ct);
            Failpoint.Hit("worker.after-start");
            _isStale = true;
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            End(TaskState.Failed, ex.Message);
        }
    }

    private Task StartContainerAsync(CancellationToken ct)
    {
        Task StartAsync() => context.Engine.Containers.StartAsync(ContainerKey, ct);
        return _desired.Container.Networks.Count > 1 ? context.StartOnSeveralNetworks(StartAsync) : StartAsync();
    }

    private async Task RemoveAsync(CancellationToken ct)
    {
        await _init.RemoveAsync(_desired, ct);
        try
        {
            await context.Engine.Containers.RemoveAsync(ContainerKey, force: true, volumes: true, ct);
            Failpoint.Hit("worker.after-remove");
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // Already removed before a crash, or by hand.
        }

        _container = null;
    }

    private void End(TaskState state, string message) =>
        Report(
            _observed with
            {
                State = state,
                Message = message,
                At = time.GetUtcNow(),
                IsContainerGone = _container is null,
                PullingSince = null,
            },
            isUrgent: true
        );

    /// <returns>True if the state changed, so that another step may follow (stopped, then removed).</returns>
    private bool ApplyState(TaskRunnerStep.ReportState report)
    {
        if (report.State == TaskState.Running && AreProbesUnsure)
            return false;

        var observed = _observed.State.IsTerminal() ? _observed : BuildStatus(report);
        observed = observed with { IsContainerGone = observed.IsContainerGone || report.IsContainerGone };

        if (IsKnown(observed))
            return false;
        if (!_isStarted && observed.State == TaskState.Running)
            onStarted(Id);
        _isStarted = observed.State == TaskState.Running;
        Report(observed with { At = time.GetUtcNow() }, isUrgent: true);
        return true;
    }

    // Until then the health known before this process started still applies.
    private bool AreProbesUnsure => _probes.Result is null;

    private ObservedTaskStatus BuildStatus(TaskRunnerStep.ReportState report)
    {
        var observed = _observed with
        {
            State = report.State,
            Message = report.Message,
            LastOutput = _lastOutput,
            HasExited = _isExitReported && report.State == TaskState.Running,
        };
        if (_container is not { } view)
            return observed;

        // A process that is shutting down no longer answers health checks, which is not a failure.
        if (_desired.Desired >= DesiredTaskState.Shutdown)
            return view.Describe(observed);
        var health = _probes.Result ?? new ProbeSummary(observed.Health, observed.HealthOutput);
        return view.Describe(observed) with
        {
            Health = GetHealthToReport(health.Health, view),
            IsHealthProvisional = _probes.IsProvisional,
            HealthOutput = health.Output ?? observed.HealthOutput,
            IsPublished = context.Published.Contains(view.Addresses) ?? _desired.Observed == TaskState.Running,
        };
    }

    // The exit of the first process fails the checks before the engine reports it, and its exit code is the better reason.
    private TaskHealth GetHealthToReport(TaskHealth found, ObservedTaskContainer view) =>
        found == TaskHealth.Unhealthy && HasEnded(view)
            ? _observed.Health
            : _probes.ApplyStartTimeout(found, _desired, view);

    // The manager already knows how a task ended that ended before this process started. This process knows only the
    // state, and must not overwrite the rest.
    private bool IsKnown(ObservedTaskStatus observed) =>
        _isReported
            ? observed.HasSameContent(_observed)
            : _observed.State.IsTerminal() && _desired.Observed.IsTerminal() && !observed.IsContainerGone;

    private void ReportProgress(string text) =>
        Report(
            _observed with
            {
                State = TaskState.Preparing,
                Message = text,
                At = time.GetUtcNow(),
                PullingSince = _observed.PullingSince ?? time.GetUtcNow(),
            },
            isUrgent: false
        );

    // Do not report before the container has been inspected, because that would overwrite the status that the manager
    // has.
    private void ReportProblem(string message)
    {
        if ((_isReported || _container is null) && message != _observed.Message)
            Report(_observed with { Message = message, At = time.GetUtcNow() }, isUrgent: true);
    }

    private void Report(ObservedTaskStatus observed, bool isUrgent)
    {
        _isReported = true;
        _observed = observed;
        if (observed.State.IsTerminal())
            context.Files.Remove(Id);
        context.Outbox.Put(new ReportedTaskStatus(Id, observed), isUrgent);
    }

    [LoggerMessage(LogLevel.Warning, "Restarting container {Container} because no manager is reachable: {Reason}")]
    private partial void LogRestarting(string container, string reason);

    [LoggerMessage(LogLevel.Error, "Could not restart container {Container}; a manager has to replace it: {Reason}")]
    private partial void LogNotRestarted(string container, string reason);

    [LoggerMessage(LogLevel.Warning, "Handling container {Container} failed; retrying")]
    private partial void LogFailed(string container, Exception failure);
}
