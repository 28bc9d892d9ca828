using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Reconciles one task with its desired state: looks at the container, decides one <see cref="TaskRunnerStep"/>, does
/// it, and waits when none is left.
/// </summary>
/// <remarks>
/// The state is in three objects: what is wanted in <see cref="TaskRunnerInbox"/>, what exists in
/// <see cref="TaskContainer"/>, and what was reported in <see cref="TaskStatusReporter"/>.
/// </remarks>
internal sealed partial class TaskRunner
{
    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));

    private readonly TaskRunnerInbox _inbox;
    private readonly TaskContainer _container;
    private readonly TaskStatusReporter _status;
    private readonly LocalRestarter _restarter;
    private readonly InitContainerRunner _init;
    private readonly TaskStarter _starter;
    private readonly ContainerSupervisor _supervisor;
    private readonly ConnectionDrainer _drainer;
    private readonly ClientAttachGate _client;
    private readonly TaskRunnerContext _context;
    private readonly ILogger _log;

    /// <param name="container">The container that the engine already has; null if there is none.</param>
    /// <param name="onStarted">Called when a container of the task has started, and so has its addresses.</param>
    public TaskRunner(
        AssignedTask task,
        ObservedTaskContainer? container,
        TaskRunnerContext context,
        Action<TaskId> onStarted,
        TimeProvider time,
        ILogger log
    )
    {
        _inbox = new TaskRunnerInbox(task, time);
        _container = new TaskContainer(container, _inbox, context, time);
        _restarter = new LocalRestarter(task, context, time, log);
        _status = new TaskStatusReporter(
            _inbox,
            _container,
            _restarter,
            context.Files,
            context.Outbox,
            context.Runners,
            time
        );
        _init = new InitContainerRunner(context, () => onStarted(task.Id), time, log);
        _starter = new TaskStarter(_inbox, _container, _status, new TaskPreparer(context, log), _init, context);
        var recorder = new ContainerStateRecorder(
            _inbox,
            _container,
            _status,
            _restarter,
            context.HostFolders,
            context.Published,
            onStarted,
            log
        );
        _supervisor = new ContainerSupervisor(_inbox, _container, _status, _restarter, recorder, context, log);
        _drainer = new ConnectionDrainer(context.HostNetwork, context.Published, time);
        _client = new ClientAttachGate(time);
        _context = context;
        _log = log;
    }

    public TaskId Id => Wanted.Id;

    public InterruptionDetector Interruption => _restarter.Interruption;

    public AssignedTask Wanted => _inbox.Assignment;

    /// <summary>What the runner has last reported.</summary>
    public ObservedTaskStatus Status => _status.Current;

    /// <inheritdoc cref="TaskContainer.Observed"/>
    public ObservedTaskContainer? Container => _container.Observed;

    /// <summary>The addresses that its container, or that of a <c>pre_start</c> step, has now.</summary>
    public IReadOnlyList<TaskAddress> CurrentAddresses => _init.Addresses ?? Container?.Addresses ?? [];

    /// <summary>The addresses from which the task sends DNS queries.</summary>
    public IReadOnlyList<TaskAddress> ClientAddresses => CurrentAddresses is [] ? ReservedAddresses : CurrentAddresses;

    /// <inheritdoc cref="TaskContainer.IsStarting"/>
    public bool IsStarting => _container.IsStarting;

    /// <inheritdoc cref="TaskContainer.IsMissed"/>
    public bool IsMissed => _container.IsMissed;

    /// <summary>Whether the task has ended and its container is removed.</summary>
    public bool IsFinished => _status.HasEnded && Status.IsContainerGone;

    /// <inheritdoc cref="TaskStatusReporter.IsActive"/>
    public bool IsActive => _status.IsActive;

    /// <summary>The addresses that its exited container will need again.</summary>
    public IReadOnlyList<TaskAddress> ReservedAddresses =>
        IsActive && Container is { Addresses: [] } ? _restarter.Addresses : [];

    /// <summary>Returns its container's addresses on the network that Docker would choose: the first that is not internal.</summary>
    public List<IPAddress> ListOwnAddresses()
    {
        var byNetwork = (Container?.Addresses ?? []).GroupBy(own => own.Network, own => IPAddress.Parse(own.Address));
        return byNetwork.MinBy(network => _context.Networks.IsInternal(network.Key))?.ToList() ?? [];
    }

    /// <summary>Whether a task that depends on this one has reason to wait for it.</summary>
    public bool IsAboutToReach(DependencyCondition condition)
    {
        if (!IsActive || _restarter.IsBlocked)
            return false;
        if (!_status.HasReported || _container.IsStale || Status.HasExited)
            return true;
        return condition == DependencyCondition.Healthy && Status.Health == TaskHealth.Starting;
    }

    public void SetDesired(AssignedTask desired) => _inbox.Assign(desired);

    /// <inheritdoc cref="ClientAttachGate.TryOpen"/>
    public bool TryRelease() => _client.TryOpen(_inbox.Wake);

    /// <summary>Tells the runner that the container has changed.</summary>
    public void MarkStale()
    {
        _container.MarkStale();
        _inbox.Wake();
    }

    /// <summary>Tells the runner that the rules of published ports have changed.</summary>
    public void CheckPublished()
    {
        if (Container is not { Phase: ContainerPhase.Running } running)
            return;
        var isPublished = _context.Published.Contains(running.Addresses);
        if (isPublished is not null && isPublished != Status.IsPublished)
            _inbox.Wake();
    }

    /// <summary>Tells the runner that the container's process may have exited, although the engine has not said so.</summary>
    public void CheckProcess() => _container.RequestProcessCheck();

    /// <summary>Tells the runner that another container of the node runs again.</summary>
    public void CheckOtherTasks()
    {
        // It may wait for that container with its own restart, or share its namespaces.
        if (_container.Run.IsExitReported || Wanted.HostContainer is not null)
            _inbox.Wake();
    }

    public async Task RunAsync(CancellationToken ct)
    {
        _status.Current = Status with { LocalRestarts = _restarter.Status };
        await RunLoopAsync(ct);
        await _container.Run.Health.StopAsync();
    }

    private async Task RunLoopAsync(CancellationToken ct)
    {
        var retries = 0;
        while (!ct.IsCancellationRequested && !IsFinished)
        {
            try
            {
                while (await AdvanceAsync(turn: null, ct))
                    retries = 0;
                if (!IsFinished)
                    await _inbox.WaitAsync(FindWaitLimit(), ct);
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
                LogFailed(Wanted.ContainerName, ex);
                _container.MarkStale();
                _status.ReportProblem(ex.Message);
                await _inbox.WaitAsync(RetryBackoff.GetDelay(retries++), ct);
            }
        }
    }

    /// <param name="turn">The start turn of a container that was just created; null if none is held.</param>
    /// <returns>True if a step was done and the next should be decided; false if there is nothing to do.</returns>
    private async Task<bool> AdvanceAsync(IDisposable? turn, CancellationToken ct)
    {
        // Also while the engine is down.
        await _restarter.SaveAsync(Wanted, Status.State, ct);
        await _supervisor.RefreshAsync(ct);

        var task = Wanted;
        await _restarter.SaveAsync(task, Status.State, ct);
        switch (TaskRunnerStep.Decide(_client.GetDesiredState(task, Container), Status.State, Container))
        {
            case TaskRunnerStep.Prepare:
                using (var creationTurn = await _starter.PrepareAsync(ct))
                    return creationTurn is null || await AdvanceAsync(creationTurn, ct);
            case TaskRunnerStep.Start when task.AwaitsStartApproval:
                _starter.RequestApproval();
                return false;
            case TaskRunnerStep.Start:
                await _starter.StartAsync(turn, ct);
                return true;
            case TaskRunnerStep.Stop:
                await _drainer.RunAsync(() => Wanted, Container, ct);
                await _container.StopAsync(ct);
                return true;
            case TaskRunnerStep.Remove:
                await _init.RemoveAsync(Wanted, ct);
                await _container.RemoveAsync(ct);
                return true;
            case TaskRunnerStep.ReportState report:
                return await _supervisor.FollowAsync(report, ct);
            default:
                throw new InvalidOperationException("Unexpected task step.");
        }
    }

    /// <returns>When to look again although nothing wakes the runner; null if never.</returns>
    private TimeSpan? FindWaitLimit()
    {
        TimeSpan?[] limits = [FindRetryDelay(), IsActive ? _container.Run.Ports.Interval : null];
        return limits.Min();
    }

    private TimeSpan? FindRetryDelay()
    {
        var restartDelay = _restarter.RemainingDelay;
        if (IsActive && restartDelay > TimeSpan.Zero && restartDelay < RetryBackoff.Initial)
            return restartDelay + TimeSpan.FromMilliseconds(1);
        var awaitsTimeout = IsActive && (_container.Run.Health.IsDeferringFailure || _restarter.IsRequested);
        if (_client.IsHolding || awaitsTimeout)
            return RetryBackoff.Initial;
        return _restarter.HasUnsavedChanges ? RetryBackoff.Max : null;
    }

    [LoggerMessage(LogLevel.Warning, "Handling container {Container} failed; retrying")]
    private partial void LogFailed(string container, Exception failure);
}
