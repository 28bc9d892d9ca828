using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.StateFiles;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>Decides whether and when one task's container is restarted in place (decision 0066). Owned by the task's runner.</summary>
/// <remarks>
/// <list type="number">
/// <item>The restart policy sets the delay and the attempts. An interruption, such as a reboot, needs neither.</item>
/// <item>The manager is asked, and its answer counts.</item>
/// <item>Without an answer, the container is restarted unless its data could have a second writer.</item>
/// </list>
/// </remarks>
internal sealed partial class LocalRestarter
{
    /// <summary>Docker starts all containers at once after a boot, so waiting longer could be worse than not waiting.</summary>
    private static readonly TimeSpan DependencyTimeout = TimeSpan.FromSeconds(30);

    private readonly TaskRunnerContext _context;
    private readonly TimeProvider _time;
    private readonly RestartPreparer _preparer;
    private readonly JsonStateFile<SavedTask> _file;
    private readonly ILogger _log;
    private RestartRequest? _request;
    private RestartStop? _stop;
    private PlannedRestart? _plan;
    private SavedTask? _saved;
    private LocalRestartHistory? _history;
    private bool _hasSeenRunning;

    /// <summary>How long the process took to be in service; null until it is.</summary>
    private TimeSpan? _startupTime;

    public LocalRestarter(AssignedTask task, TaskRunnerContext context, TimeProvider time, ILogger log)
    {
        (_log, Interruption) = (log, new(context.Engine, time));
        (_context, _time, _preparer, _file) = (context, time, new(context), context.SavedTasks.Open(task.Id));
        Status = task.LocalRestarts;
        if (task.Observed < TaskState.Running)
            return;
        _startupTime = TimeSpan.Zero;
        if ((_saved = _file.Load(saved => saved)) is null)
            return;
        (Addresses, _history, _stop) = (_saved.Addresses, _saved.History, _saved.Stop);
        Status = new[] { Status, _saved.Task.LocalRestarts }.MaxBy(status => status?.Count);
    }

    public LocalRestartStatus? Status { get; private set; }

    /// <summary>The addresses that the container had when it last ran.</summary>
    public IReadOnlyList<TaskAddress> Addresses { get; private set; } = [];

    public InterruptionDetector Interruption { get; }

    /// <summary>Whether the last <see cref="SaveAsync"/> has failed, because the disk is full or hangs.</summary>
    public bool HasUnsavedChanges { get; private set; }

    public bool IsRequested => _request is not null;

    /// <summary>Whether the container has exited, and its policy allows a restart.</summary>
    public bool IsPlanned => _plan is not null;

    /// <summary>What the restart has last waited for, for display; null if nothing.</summary>
    public string? WaitReason { get; private set; }

    /// <summary>Whether the restart waits for something that may take long.</summary>
    public bool IsBlocked { get; private set; }

    /// <summary>The rest of the policy's delay. Not positive when the restart is due.</summary>
    public TimeSpan RemainingDelay => _plan is { } plan ? plan.Delay - _time.GetElapsedTime(plan.Since) : TimeSpan.Zero;

    private bool ExpectsAnswer =>
        (!_hasSeenRunning && _context.Contact.IsBooting)
        || !(_context.Contact.IsCutOff || _request is { IsOverdue: true });

    public void RecordRunning(ObservedTaskContainer container)
    {
        _hasSeenRunning = true;
        if (container.Addresses.Count > 0 && !container.Addresses.SequenceEqual(Addresses))
            Addresses = container.Addresses;
    }

    public void RecordStatus(ObservedTaskStatus status)
    {
        if (status.IsReady || status is { AnswersHttp: true, Health: TaskHealth.Unhealthy })
            _startupTime ??= _time.GetUtcNow() - status.StartedAt;
    }

    /// <summary>Counts the planned restart, now that the container has started.</summary>
    public void RecordRestart(AssignedTask task)
    {
        (_history, Status) = (_plan!.History, _plan.Status);
        (_plan, _request, _stop, _startupTime, WaitReason) = (null, null, null, null, null);
        (_hasSeenRunning, IsBlocked) = (true, false);
        Interruption.RecordRestart();
        LogRestarted(task.ContainerName, Status.LastExit);
    }

    /// <summary>Saves what a worker without a manager would need, or deletes it if the task must not run on. Idempotent.</summary>
    public async Task SaveAsync(AssignedTask task, TaskState state, CancellationToken ct)
    {
        if (
            task.Desired > DesiredTaskState.Running
            || state.IsTerminal()
            || task is { LocalRestartPolicy: null, StopAfter: null }
        )
        {
            DeleteSaved();
            return;
        }

        var next = new SavedTask(
            task with
            {
                Observed = state,
                LocalRestarts = Status,
                RestartVerdict = null,
            },
            Addresses,
            _history,
            _stop
        );
        if (state != TaskState.Running || (next == _saved && !HasUnsavedChanges))
            return;
        var mayStartAtBoot = _saved is { Task.RestartRules: not { WaitsAtBoot: true } };
        (_saved, HasUnsavedChanges) = (next, true);
        HasUnsavedChanges = !await _file.TryWriteAsync(next, ct);
        if (HasUnsavedChanges && mayStartAtBoot && task.RestartRules is { WaitsAtBoot: true })
            _file.Delete();
    }

    /// <summary>Makes sure that no later worker restarts the task. Waits for the disk, even if it hangs.</summary>
    public void DeleteSaved()
    {
        _file.Delete();
        (_saved, HasUnsavedChanges) = (null, false);
    }

    /// <summary>Begins a new request.</summary>
    /// <returns>The value for <see cref="ObservedTaskStatus.RestartRequestedAt"/>.</returns>
    public DateTimeOffset Ask(AssignedTask task)
    {
        // The time identifies the request, so it must differ from that of the last answer.
        var now = _time.GetUtcNow();
        _request = new RestartRequest(now == task.RestartVerdict?.RequestedAt ? now.AddMilliseconds(1) : now, _time);
        return _request.At;
    }

    /// <summary>Like <see cref="Ask"/>, if the restart is due and the last request has expired. Otherwise returns null.</summary>
    public DateTimeOffset? RenewRequest(AssignedTask task) =>
        IsPlanned && RemainingDelay <= TimeSpan.Zero && _request is not { IsExpired: false } ? Ask(task) : null;

    public bool IsAnswered(AssignedTask task) => _request?.FindAnswer(task) is not null;

    /// <summary>Adds a request to the status while the container is unhealthy, and whether it still answers.</summary>
    public async Task<ObservedTaskStatus> FollowHealthAsync(
        AssignedTask task,
        ObservedTaskContainer? container,
        ObservedTaskStatus status,
        CancellationToken ct
    )
    {
        if (status.HasExited)
            return status;
        if (
            status is not { State: TaskState.Running, Health: TaskHealth.Unhealthy }
            || task.RestartRules is not { } rules
        )
        {
            (_request, _stop) = (null, null);
            return status with { RestartRequestedAt = null, AnswersHttp = status.AnswersHttp && !status.IsReady };
        }

        if (_request is { IsExpired: false })
            return status;
        var answers =
            rules.MayServeWhileUnhealthy
            && container is { Addresses: [var own, ..] }
            && await _context.HostNetwork.AnswersHttpAsync(container.Pid, own.Address, rules.ServedPorts ?? [], ct);
        return status with { AnswersHttp = answers, RestartRequestedAt = Ask(task) };
    }

    /// <returns>Whether the caller must stop the running container now, so that it can be restarted.</returns>
    public async Task<bool> TryBeginStopAsync(
        AssignedTask task,
        ObservedTaskContainer running,
        ObservedTaskStatus status,
        CancellationToken ct
    )
    {
        if (running.IsPaused)
            return false;
        if (IsBehindHost(task, running))
            _stop = new RestartStop("The container that it shares was restarted.", IsFailure: false);
        else if (IsRequested && await MayStopUnhealthyAsync(task, running, status, ct))
            _stop = new RestartStop(status.Reason, IsFailure: true);
        else
            return false;

        // Otherwise the next worker would take an exit with code 0 for a completion.
        await SaveAsync(task, status.State, ct);
        return true;
    }

    /// <summary>Plans the restart of the exited container, if its policy allows one.</summary>
    /// <param name="exit">The description of the exit.</param>
    /// <returns>Why it is restarted, for display; null if it is not.</returns>
    public string? TryPlan(AssignedTask task, ObservedTaskContainer exited, string exit)
    {
        if (!Covers(task, exited))
            return null;
        var reason = exited.EndedWithEngine ? "Docker or the machine was restarted." : _stop?.Reason ?? exit;
        var isFailure = !exited.EndedWithEngine && (_stop?.IsFailure ?? !exited.IsInterrupted);
        Plan(task, exited, reason, isFailure);
        return IsPlanned ? reason : null;
    }

    /// <summary>Decides what to do now with the exited container.</summary>
    public async Task<RestartAction> DecideAsync(AssignedTask task, ObservedTaskContainer exited, CancellationToken ct)
    {
        if (!IsPlanned || !Covers(task, exited))
            return RestartAction.Replace;
        var action = _request?.FindAnswer(task) ?? await DecideAloneAsync(task, exited, ct);
        if (action != RestartAction.Restart)
            return action;
        if (RemainingDelay > TimeSpan.Zero)
            return RestartAction.Wait;
        if (FindAwaitedTask(task) is not { } awaited)
            return RestartAction.Restart;
        WaitReason = $"Waiting for {awaited.Wanted.Service} to start.";
        return RestartAction.Wait;
    }

    /// <summary>Makes the container ready to start. The caller must end the start of its project mounts.</summary>
    /// <returns>False if it has to wait.</returns>
    public async Task<bool> TryPrepareAsync(AssignedTask task, CancellationToken ct)
    {
        if (
            (await _preparer.FindBlockerAsync(task, ct) ?? await _preparer.PrepareAsync(task, Addresses, ct)) is
            { } blocker
        )
        {
            Block(task, blocker);
            return false;
        }

        await _context.ProjectMounts.BeginStartAsync(task, isRestart: true, ct);
        return true;
    }

    /// <summary>Returns how the task ends if it is not restarted. A container that this worker has stopped has not completed.</summary>
    public TaskRunnerStep.ReportState GetFinalState(TaskRunnerStep.ReportState exit, ObservedTaskContainer exited) =>
        _stop is null ? exit : new(TaskState.Shutdown, $"Stopped with exit code {exited.ExitCode}.");

    private bool Covers(AssignedTask task, ObservedTaskContainer exited) =>
        task.LocalRestartPolicy is { } policy
        && (
            policy.Condition == RestartCondition.Any
            || exited.ExitCode != 0
            || exited.IsInterrupted
            || _stop is not null
        );

    private void Plan(AssignedTask task, ObservedTaskContainer exited, string reason, bool isFailure)
    {
        var status = new LocalRestartStatus((Status?.Count ?? 0) + 1, reason);
        if (!isFailure)
            _plan = new(status, GetHistory(task, exited) with { Consecutive = 0 }, TimeSpan.Zero, _time.GetTimestamp());
        else if (TryCountAttempt(task, exited) is { } history)
            _plan = new(
                status with
                {
                    InARow = history.Consecutive,
                    ExitCode = _stop is null ? exited.ExitCode : null,
                    OomKilled = exited.OomKilled,
                },
                history,
                task.LocalRestartPolicy!.GetDelay(history.Consecutive, GetTimeInService(exited)),
                _time.GetTimestamp()
            );
        else if (Status is not null)
            Status = Status with { IsExhausted = true };
    }

    // Without a manager, a stop is only better than nothing if a restart follows.
    private async Task<bool> MayStopUnhealthyAsync(
        AssignedTask task,
        ObservedTaskContainer running,
        ObservedTaskStatus status,
        CancellationToken ct
    ) =>
        _request!.FindAnswer(task) is { } answer
            ? answer == RestartAction.Restart
            : !status.AnswersHttp
                && TryCountAttempt(task, running) is not null
                && await DecideAloneAsync(task, running, ct) == RestartAction.Restart;

    private async Task<RestartAction> DecideAloneAsync(
        AssignedTask task,
        ObservedTaskContainer container,
        CancellationToken ct
    )
    {
        if (RemainingDelay > TimeSpan.Zero || ExpectsAnswer)
            return RestartAction.Wait;
        if (await FindNeedForManagerAsync(task, container, ct) is not { } reason)
            return RestartAction.Restart;
        Block(task, $"Waiting for a manager, because {reason}.");
        return RestartAction.Wait;
    }

    private void Block(AssignedTask task, string reason)
    {
        if (reason != WaitReason)
            LogBlocked(task.ContainerName, reason);
        (WaitReason, IsBlocked) = (reason, true);
    }

    /// <returns>Why only a manager can allow the restart, worded to follow "because"; null if none is needed.</returns>
    private async Task<string?> FindNeedForManagerAsync(
        AssignedTask task,
        ObservedTaskContainer container,
        CancellationToken ct
    )
    {
        if (_context.Contact.IsRefused)
            return "the cluster refuses this node";
        if (_context.Contact.TotalSilence >= task.StopAfter)
            return "its stop_after has passed";
        if (
            !_hasSeenRunning
            && (
                task.RestartRules is not { WaitsAtBoot: false }
                || await _preparer.IsSupersededAsync(task, container, ct)
            )
        )
            return "the task may have been replaced meanwhile";
        return await _preparer.HasSharedStorageAsync(task, ct) ? "another node may write to its storage" : null;
    }

    /// <summary>Whether the task is a sidecar that is still in the namespaces of its host's previous process.</summary>
    private bool IsBehindHost(AssignedTask task, ObservedTaskContainer container) =>
        FindHost(task)?.Status
            is { LocalRestarts: not null, HasExited: false, State: TaskState.Running, StartedAt: { } startedAt }
        && startedAt > container.StartedAt
        && startedAt <= _time.GetUtcNow();

    /// <summary>Returns the task of this node that must start first; null if there is none.</summary>
    private TaskRunner? FindAwaitedTask(AssignedTask task)
    {
        if (FindHost(task) is { } host and not { Container.Phase: ContainerPhase.Running, Status.HasExited: false })
            return host;
        if (_plan!.Status.InARow > 0 || _time.GetElapsedTime(_plan.Since) > DependencyTimeout)
            return null;
        return (
            from dependency in task.RestartRules?.DependsOn ?? []
            from runner in _context.Runners.Current
            where (runner.Wanted.Stack, runner.Wanted.Service) == (task.Stack, dependency.Service)
            where runner.IsAboutToReach(dependency.Condition)
            select runner
        ).FirstOrDefault();
    }

    private TaskRunner? FindHost(AssignedTask task) =>
        task.HostContainer is { } name
            ? _context.Runners.Current.FirstOrDefault(runner => runner.Wanted.ContainerName == name)
            : null;

    private DateTimeOffset GetEnd(ObservedTaskContainer container) =>
        container is { Phase: ContainerPhase.Exited, FinishedAt: { } end } ? end : _time.GetUtcNow();

    private TimeSpan GetTimeInService(ObservedTaskContainer container) =>
        GetEnd(container) - container.StartedAt - _startupTime ?? TimeSpan.Zero;

    private LocalRestartHistory GetHistory(AssignedTask task, ObservedTaskContainer container) =>
        _history
        ?? LocalRestartHistory.FromManager(
            Status?.InARow ?? task.RestartCount,
            container.StartedAt.GetValueOrDefault()
        );

    private LocalRestartHistory? TryCountAttempt(AssignedTask task, ObservedTaskContainer container) =>
        GetHistory(task, container).TryAdd(task.LocalRestartPolicy!, GetTimeInService(container), GetEnd(container));

    [LoggerMessage(LogLevel.Warning, "Restarted container {Container}: {Reason}")]
    private partial void LogRestarted(string container, string reason);

    [LoggerMessage(LogLevel.Warning, "Container {Container} is not restarted yet: {Reason}")]
    private partial void LogBlocked(string container, string reason);
}

/// <summary>A restart that the policy allows, with the counts as they will be after it.</summary>
/// <param name="Since">The timestamp at which the exit was seen.</param>
internal sealed record PlannedRestart(
    LocalRestartStatus Status,
    LocalRestartHistory History,
    TimeSpan Delay,
    long Since
);
