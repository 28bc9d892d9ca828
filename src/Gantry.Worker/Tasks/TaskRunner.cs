using Gantry.Host.Processes;
using Gantry.Model.Ids;
using Gantry.Model.Services;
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
    private const string PostStartWarning = "post_start has failed after a restart. The log of the node says why.";

    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));

    private readonly WakeSignal _wake = new();
    private readonly TaskPreparer _preparer = new(context, log);
    private readonly ConnectionDrainer _drain = new(context, time);
    private readonly LifecycleHookRunner _hooks = new(context, time);
    private readonly InitContainerRunner _init = new(context, () => onStarted(task.Id), time, log);
    private readonly InterruptibleStep _longStep = new();
    private readonly LocalRestarter _restarter = new(task, context, time, log);
    private TaskHealthMonitor _probes = new(
        context.Probes,
        time,
        isAdopted: container is { Phase: ContainerPhase.Running }
    );
    private readonly ClientAttachGate _client = new(time);
    private RoutePortMonitor _port = new(context, time);
    private volatile AssignedTask _desired = task;
    private volatile bool _isStale = container is not null and not { Phase: ContainerPhase.Created };
    private volatile bool _isProcessUnsure;
    private volatile bool _isMissed;
    private ObservedTaskContainer? _container = container;
    private ObservedTaskStatus _observed = new(task.Observed, time.GetUtcNow());
    private string? _lastOutput;
    private bool _hadProcess;
    private int _watchedPid;
    private volatile int _endedPid;
    private bool _isReported;
    private bool _isStarted;
    private bool _needsPostStart;
    private volatile bool _isExitReported;

    public TaskId Id => _desired.Id;

    public InterruptionDetector Interruption => _restarter.Interruption;

    public AssignedTask Wanted => _desired;

    /// <summary>What the runner has last reported.</summary>
    public ObservedTaskStatus Status => _observed;

    /// <summary>The last known state of the container. Written only by the runner's own loop.</summary>
    public ObservedTaskContainer? Container => _container;

    /// <summary>The addresses from which the task sends DNS queries.</summary>
    public IReadOnlyList<TaskAddress> ClientAddresses =>
        _init.Addresses ?? [.. _container?.Addresses ?? [], .. ReservedAddresses];

    /// <summary>The process ended while the engine was down: its exit must be read once the engine is back.</summary>
    public bool IsMissed => _isMissed;

    /// <summary>Whether the task has ended and its container is removed.</summary>
    public bool IsFinished => _observed.State.IsTerminal() && _observed.IsContainerGone;

    /// <summary>Whether the task has started and is to run on, even if its container has exited.</summary>
    public bool IsActive => _observed.State == TaskState.Running && _desired.Desired == DesiredTaskState.Running;

    /// <summary>The addresses that its exited container will need again.</summary>
    public IReadOnlyList<TaskAddress> ReservedAddresses =>
        IsActive && _container is { Addresses: [] } ? _restarter.Addresses : [];

    /// <summary>Whether a task that depends on this one has reason to wait for it.</summary>
    public bool IsAboutToReach(DependencyCondition condition) =>
        IsActive
        && !_restarter.IsBlocked
        && (
            !_isReported
            || _isStale
            || _observed.HasExited
            || (condition, _observed.Health) is (DependencyCondition.Healthy, TaskHealth.Starting)
        );

    public void SetDesired(AssignedTask desired)
    {
        var before = _desired;
        _desired = desired;
        if (desired.Desired != before.Desired)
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
        _observed = _observed with { LocalRestarts = _restarter.Status };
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
                    await WaitAsync(ct);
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

    private Task WaitAsync(CancellationToken ct) =>
        new[] { FindWaitLimit(), IsActive ? _port.Interval : null }.Min() is { } limit
            ? _wake.ConsumeAsync(limit, time, ct)
            : _wake.ConsumeAsync(ct);

    private TimeSpan? FindWaitLimit()
    {
        if (IsActive && _restarter.RemainingDelay is { Ticks: > 0 } delay && delay < RetryBackoff.Initial)
            return delay + TimeSpan.FromMilliseconds(1);
        var changesWithTime = _client.IsHolding || (IsActive && (_probes.IsDeferringFailure || _restarter.IsRequested));
        if (changesWithTime)
            return RetryBackoff.Initial;
        return _restarter.HasUnsavedChanges ? RetryBackoff.Max : null;
    }

    /// <param name="lease">The start turn of a container that was just created; null if none is held.</param>
    /// <returns>True if a step was done and the next should be decided; false if there is nothing to do.</returns>
    private async Task<bool> AdvanceAsync(IDisposable? lease, CancellationToken ct)
    {
        // Also while the engine is down.
        await _restarter.SaveAsync(_desired, _observed.State, ct);
        if (_isProcessUnsure)
            FindProcess();
        if (_isStale)
            await InspectAsync(ct);
        await _probes.FollowAsync(_desired, _container, _wake.Signal, ct);

        var desired = _desired;
        await _restarter.SaveAsync(desired, _observed.State, ct);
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
                await StopContainerAsync(ct);
                return true;
            case TaskRunnerStep.Remove:
                await RemoveAsync(ct);
                return true;
            case TaskRunnerStep.ReportState report:
                return await FollowContainerAsync(report, ct);
            default:
                throw new InvalidOperationException("Unexpected task step.");
        }
    }

    private async Task StopContainerAsync(CancellationToken ct)
    {
        await _hooks.RunBeforeStopAsync(_desired.Container, _container, ct);
        await context.Engine.Containers.StopAsync(ContainerKey, _desired.Container.EffectiveStopGracePeriod, ct);
        Failpoint.Hit("worker.after-stop");
        _isStale = true;
    }

    private Task<bool> FollowContainerAsync(TaskRunnerStep.ReportState report, CancellationToken ct) =>
        (IsActive ? _container : null) switch
        {
            { Phase: ContainerPhase.Running } running => FollowRunningAsync(report, running, ct),
            { Phase: ContainerPhase.Exited } exited => FollowExitAsync(report, exited, ct),
            _ => ApplyStateAsync(report, ct),
        };

    private async Task<bool> FollowRunningAsync(
        TaskRunnerStep.ReportState report,
        ObservedTaskContainer running,
        CancellationToken ct
    )
    {
        if (await ApplyStateAsync(report, ct))
            return true;
        if (_isExitReported || !await _restarter.TryBeginStopAsync(_desired, running, _observed, ct))
            return false;
        await StopContainerAsync(ct);
        return true;
    }

    private async Task<bool> FollowExitAsync(
        TaskRunnerStep.ReportState exit,
        ObservedTaskContainer exited,
        CancellationToken ct
    )
    {
        if (!_restarter.IsPlanned)
        {
            var reason = _restarter.TryPlan(_desired, exited, exit.Message);
            _observed = exited.Describe(_observed) with { LocalRestarts = _restarter.Status };
            if (reason is not null)
                ReportExit(reason);
        }

        if (_restarter.RenewRequest(_desired) is { } requestedAt)
            Report(_observed with { RestartRequestedAt = requestedAt }, isUrgent: true);
        var action = await _restarter.DecideAsync(_desired, exited, _wake.Signal, ct);
        if (action == RestartAction.Restart)
            action = await RestartAsync(exited, ct);
        if (action == RestartAction.Replace)
            return await ApplyStateAsync(_restarter.GetFinalState(exit, exited), ct);
        if (_restarter.WaitReason is { } waitReason)
            ReportProblem(waitReason);
        return action == RestartAction.Restart;
    }

    private async Task<RestartAction> RestartAsync(ObservedTaskContainer exited, CancellationToken ct)
    {
        using var turn = await context.Turns.AcquireAsync(ct);
        try
        {
            // A container of an older engine may now inherit too few open files. Only a new container can get a limit.
            if (
                !exited.HasOpenFileLimit
                && _restarter.IsAnswered(_desired)
                && await context.FindOpenFileLimitAsync(ct) is not null
            )
            {
                LogNotRestarted(_desired.ContainerName, "It has no limit of open files, which this engine needs.");
                return RestartAction.Replace;
            }

            if (!await _restarter.TryPrepareAsync(_desired, ct) || !IsActive)
                return RestartAction.Wait;
            _isStale = true;
            await StartContainerAsync(ct);
            RecordRestart();
            return RestartAction.Restart;
        }
        // Without a manager nobody could replace the task, so the start is retried like any other step.
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused && _restarter.IsAnswered(_desired))
        {
            LogNotRestarted(_desired.ContainerName, ex.Message);
            return RestartAction.Replace;
        }
        finally
        {
            context.ProjectMounts.EndStart(Id);
        }
    }

    private void RecordRestart()
    {
        _restarter.RecordRestart(_desired);
        _observed = _observed with { LocalRestarts = _restarter.Status };
        _probes = new TaskHealthMonitor(context.Probes, time, isAdopted: false) { HasStarted = _observed.AnswersHttp };
        _port = new RoutePortMonitor(context, time);
        (_isStarted, _isExitReported, _needsPostStart) = (false, false, true);
        (_lastOutput, _watchedPid, _endedPid) = (null, 0, 0);
    }

    private void ReportExit(string message)
    {
        var mustAsk = !_isExitReported && _desired.LocalRestartPolicy is not null;
        _isExitReported = true;
        Report(
            _observed with
            {
                Addresses = [],
                HasExited = true,
                Message = message,
                RestartRequestedAt = mustAsk ? _restarter.Ask(_desired) : _observed.RestartRequestedAt,
                At = time.GetUtcNow(),
            },
            isUrgent: true
        );
    }

    private void WakeFollowers()
    {
        foreach (var other in context.GetRunners())
        {
            if (other != this && (other._isExitReported || other._desired.HostContainer is not null))
                other._wake.Signal();
        }
    }

    private async Task<bool> ApplyStateAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        if (
            report.State == TaskState.Running
            && (_observed.State < TaskState.Running || _needsPostStart)
            && await RunPostStartAsync(ct) is { } problem
        )
        {
            if (!_needsPostStart)
            {
                End(TaskState.Failed, problem);
                return true;
            }

            // Docker's own restart does not run the hook, so it may be written to work only once.
            _observed = _observed with { EngineWarnings = [.. _observed.EngineWarnings.Union([PostStartWarning])] };
            LogPostStartFailed(_desired.ContainerName, problem);
        }

        _needsPostStart = false;
        await ReadOutputAsync(report, ct);
        _observed = await context.HostFolders.DescribeAsync(_observed, _desired.Container, _container, ct);
        return await ReportStateAsync(report, ct);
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
        ReportExit("The process has ended.");
    }

    private async Task InspectAsync(CancellationToken ct)
    {
        (_isStale, _isMissed) = (false, false);
        try
        {
            var found = ObservedTaskContainer.From(await context.Engine.Containers.InspectAsync(ContainerKey, ct));
            if (_desired.Desired == DesiredTaskState.Running && !_observed.State.IsTerminal())
                found = await Interruption.DescribeAsync(found, ct);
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
        // A start can succeed although its request fails, and a user may have started the container.
        if (isRunning && _restarter.IsPlanned)
            RecordRestart();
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
        catch (EngineException ex) when (ex.IsCausedByNode)
        {
            // Trying again here could take for ever, while another node may succeed.
            End(TaskState.Rejected, ex.Message);
            return null;
        }
        catch (EngineException ex) when (ex.Failure is EngineFailureReason.Refused or EngineFailureReason.Unsupported)
        {
            End(TaskState.Failed, ex.Message);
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

    /// <summary>The manager knows a database by its image or its path. In any other, only the files show it.</summary>
    /// <returns>What the task waits for, for display; null if it may start.</returns>
    private async Task<string?> FindStorageBlockerAsync(CancellationToken ct)
    {
        if (_desired.NeedsExclusiveStorage || _desired.Run is not null)
            return await context.Handover.FindBlockerAsync(_desired, ct);
        if (!_observed.TakesOverDatabase && !await context.HostFolders.HasDatabaseAsync(_desired.Container, ct))
            return null;

        var blocker = await context.Handover.FindDatabaseBlockerAsync(_desired, ct);
        if (blocker is not null)
        {
            // The manager stops the old task only for a replacement that is ready.
            var state = _observed.State < TaskState.Ready ? TaskState.Ready : _observed.State;
            _observed = _observed with { State = state, TakesOverDatabase = true };
        }

        return blocker;
    }

    private async Task StartAsync(IDisposable? lease, CancellationToken ct)
    {
        if (await FindStorageBlockerAsync(ct) is { } blocker)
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
        if (check.Failure is { } failure)
        {
            End(TaskState.Failed, failure);
            return;
        }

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
            await context.SaveLogAsync(ContainerKey, _desired, ct);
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
    private async Task<bool> ReportStateAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        if (report.State == TaskState.Running && AreProbesUnsure)
            return false;

        var observed = _observed.State.IsTerminal()
            ? _observed
            : await _restarter.FollowHealthAsync(_desired, _container, BuildStatus(report), ct);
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
            Message = _isExitReported && report.State == TaskState.Running ? _observed.Message : report.Message,
            LastOutput = _lastOutput,
            HasExited = _isExitReported && report.State == TaskState.Running,
        };
        if (_container is not { } view)
            return observed;

        // A process that is shutting down no longer answers health checks, which is not a failure.
        if (_desired.Desired >= DesiredTaskState.Shutdown)
            return view.Describe(observed);
        var health = _probes.Result ?? new ProbeSummary(observed.Health, observed.HealthOutput);
        return _port.Check(view.Describe(observed), _desired, view) with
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
        _restarter.RecordStatus(observed);
        if (observed.State.IsTerminal())
        {
            _restarter.DeleteSaved();
            context.Files.Remove(Id);
        }

        context.Outbox.Put(new ReportedTaskStatus(Id, observed), isUrgent);
        if (observed is { LocalRestarts: not null, HasExited: false })
            WakeFollowers();
    }

    [LoggerMessage(LogLevel.Warning, "Could not restart container {Container}, so a new task replaces it: {Reason}")]
    private partial void LogNotRestarted(string container, string reason);

    [LoggerMessage(LogLevel.Warning, "Container {Container} keeps running after its restart: {Problem}")]
    private partial void LogPostStartFailed(string container, string problem);

    [LoggerMessage(LogLevel.Warning, "Handling container {Container} failed; retrying")]
    private partial void LogFailed(string container, Exception failure);
}
