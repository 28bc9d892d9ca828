using System.Net;
using System.Threading.Channels;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Reconciles the node's assigned tasks with the engine's containers, with one runner per task. A single loop owns the
/// state; others post messages to it.
/// </summary>
/// <param name="onMoved">
/// Called with the containers that are on more than one network or have a health check or their own DNS servers,
/// whenever containers came or went.
/// </param>
internal sealed partial class NodeTaskReconciler(
    TaskRunnerContext context,
    Action<IReadOnlyList<DnsClientContainer>> onMoved,
    TimeProvider time,
    ILogger<NodeTaskReconciler> log
) : BackgroundService
{
    /// <summary>Events can be lost. This is how long a lost one can go unnoticed.</summary>
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromSeconds(10);

    /// <summary>With containerd's image store, a list costs the engine 3 ms of CPU for each container.</summary>
    private static readonly TimeSpan QuietListInterval = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Channel<NodeTaskReconcilerMessage> _inputs = Channel.CreateBounded<NodeTaskReconcilerMessage>(
        new BoundedChannelOptions(10_000) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );

    private readonly Dictionary<TaskId, AssignedTask> _desired = [];
    private readonly Dictionary<TaskId, RunningTask> _runners = [];
    private readonly OrphanContainerRemover _orphans = new(context.Engine, context.LogSaver, log);
    private bool _hasFullSet;
    private bool _isRestored;
    private volatile bool _isQuiet;
    private long _listedAt;

    /// <summary>The current runners, for streams and usage.</summary>
    public IReadOnlyList<TaskRunner> Current => context.Runners.Current;

    public TaskRunner? Find(TaskId id) => context.Runners.Find(id);

    /// <summary>Waits if the inbox is full: the session slows down, but nothing is lost.</summary>
    public ValueTask PostAsync(NodeTaskReconcilerMessage input, CancellationToken ct) =>
        _inputs.Writer.WriteAsync(input, ct);

    /// <summary>Makes the next resync list the containers. An engine loses events only among others, or with its stream.</summary>
    public void RecordActivity() => _isQuiet = false;

    /// <summary>Wakes the runner of a container that has changed, so that a restart never waits for this loop.</summary>
    public ValueTask ReportChangeAsync(TaskId id, CancellationToken ct)
    {
        // The loop may be about to create the runner, from a list that is older than the change.
        if (Find(id) is not { } runner)
            return PostAsync(new NodeTaskReconcilerMessage.ContainerChanged(id), ct);
        runner.MarkStale();
        return ValueTask.CompletedTask;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (ticking, published) = (RunResyncTimerAsync(stoppingToken), FollowPublishedAsync(stoppingToken));
        await foreach (var input in _inputs.Reader.ReadAllAsync(stoppingToken))
        {
            if (input is not NodeTaskReconcilerMessage.Resync)
                RecordActivity();

            var isCompared = false;
            while (!isCompared && !stoppingToken.IsCancellationRequested)
            {
                try
                {
                    await HandleAsync(input, stoppingToken);
                    isCompared = true;
                }
                catch (EngineException ex) when (!stoppingToken.IsCancellationRequested)
                {
                    // The engine's containers must be known before any is created: otherwise a task could get a second
                    // container.
                    LogEngineFailed(ex.Message);
                    RecordActivity();
                    await Task.Delay(RetryDelay, time, stoppingToken);
                }
                catch (Exception ex) when (!stoppingToken.IsCancellationRequested)
                {
                    // Loop boundary: a dropped assignment is never sent again.
                    LogFailed(ex);
                    RecordActivity();
                    await Task.Delay(RetryDelay, time, stoppingToken);
                }
            }
        }

        await Task.WhenAll(ticking, published);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await Task.WhenAll(_runners.Values.Select(r => r.Loop).Append(_orphans.WaitForRemovalsAsync()));
    }

    private async Task RunResyncTimerAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(ResyncInterval, time);
        while (await timer.WaitForNextTickAsync(ct))
            await PostAsync(new NodeTaskReconcilerMessage.Resync(), ct);
    }

    private async Task FollowPublishedAsync(CancellationToken ct)
    {
        while (true)
        {
            var change = context.Published.Change;
            foreach (var runner in Current)
                runner.CheckPublished();
            await change.WaitAsync(ct);
        }
    }

    private async Task HandleAsync(NodeTaskReconcilerMessage input, CancellationToken ct)
    {
        switch (input)
        {
            case NodeTaskReconcilerMessage.AssignmentsReceived(var assignments):
                await ApplyAsync(assignments, ct);
                break;
            case NodeTaskReconcilerMessage.ContainerChanged(var task):
                _runners.GetValueOrDefault(task)?.Runner.MarkStale();
                break;
            case NodeTaskReconcilerMessage.Resync:
                await CompareAsync(ct);
                break;
            case NodeTaskReconcilerMessage.ManagerUnreachable alone:
                await RestoreAsync(ct);
                StopCutOff(alone.Since);
                await StopStaleUsersAsync(alone.StaleVolumes, ct);
                break;
            case NodeTaskReconcilerMessage.RunnerCompleted(var task)
                when _runners.TryGetValue(task, out var ended) && ended.Runner.IsFinished:
                // The runner reported this as its last action.
                await ended.Loop;
                break;
            case NodeTaskReconcilerMessage.RunnerCompleted or NodeTaskReconcilerMessage.ContainerStarted:
                break;
            default:
                throw new InvalidOperationException("Unexpected message.");
        }

        DropFinished();
        context.Runners.Replace(_runners.Values.Select(r => r.Runner));

        // Until then the saved DNS clients are right, because restarted containers keep their addresses.
        if (!_hasFullSet)
            return;
        if (input is NodeTaskReconcilerMessage.ContainerStarted or NodeTaskReconcilerMessage.RunnerCompleted)
            onMoved(GetResolverClients());

        // Any input may have ended the last container of a network.
        await context.Networks.RemoveDroppedAsync(GetNetworksInUse, ct);
    }

    // A stopped container is still attached to its networks until it is removed.
    private HashSet<string> GetNetworksInUse() =>
        [
            .. _runners
                .Values.Where(r => !r.Runner.IsFinished)
                .SelectMany(r => r.Runner.Wanted.Container.Networks)
                .Select(n => n.Network),
        ];

    private List<DnsClientContainer> GetResolverClients() =>
        [
            .. from runner in Current
            let spec = runner.Wanted.Container
            let addresses = runner.ClientAddresses
            let isChecked = spec.Networks.Count > 0
                && (spec.Probes.Count > 0 || runner.Container is { Health: not TaskHealth.None })
            where
                addresses.Count > 1
                || (
                    addresses.Count == 1
                    && (
                        isChecked
                        || spec is { Networks.Count: > 0, Dns.Servers.Count: > 0 }
                        || spec.Networks.Any(n => context.Networks.IsAmbiguous(n.Network, runner.Wanted.Stack))
                    )
                )
            select new DnsClientContainer(
                [.. addresses.Select(a => IPAddress.Parse(a.Address))],
                [.. spec.Networks.Select(n => n.Network)]
            )
            {
                Stack = runner.Wanted.Stack,
                Service = runner.Wanted.Service,
                Servers =
                [
                    .. (spec.Dns?.Servers ?? []).Select(s => new IPEndPoint(
                        IPAddress.Parse(s),
                        DnsSettings.StandardPort
                    )),
                ],
            },
        ];

    private async Task ApplyAsync(Assignments assignments, CancellationToken ct)
    {
        if (assignments.Networks is not null)
            await context.Networks.InspectExternalNetworksAsync(ct);
        var containers = assignments.IsFull || !_hasFullSet ? await ListAsync(ct) : null;
        if (assignments.IsFull)
        {
            var named = assignments.Tasks.Select(t => t.Id).ToHashSet();
            foreach (var id in _desired.Keys.Where(id => !named.Contains(id)).ToList())
                Forget(id);
            context.Files.RemoveExcept(named);
            context.SavedTasks.RemoveExcept(named);
        }

        foreach (var id in assignments.Gone)
            Forget(id);
        var continued = assignments.IsFull ? assignments.Tasks.Where(t => _runners.ContainsKey(t.Id)).ToList() : [];

        // Stops come first: a new task looks at once whether another on its volume is leaving.
        foreach (var task in assignments.Tasks.OrderBy(t => t.Desired <= DesiredTaskState.Running))
            SetDesired(task, containers, ct);
        ResendReports(continued);
        _hasFullSet |= assignments.IsFull;
        if (containers is not null)
            RemoveOrphans(containers, ct);
    }

    // Every session begins with a full set. A manager whose store was restored from a copy has lost reports that it had
    // acknowledged. A runner that has not reported since this process started has to look at its container.
    private void ResendReports(IEnumerable<AssignedTask> tasks)
    {
        foreach (var task in tasks)
        {
            if (!context.Outbox.TryRepeat(task.Id) && !task.Observed.IsTerminal())
                _runners[task.Id].Runner.MarkStale();
        }
    }

    private void SetDesired(
        AssignedTask task,
        Dictionary<TaskId, ObservedTaskContainer>? containers,
        CancellationToken ct
    )
    {
        _desired[task.Id] = task;
        if (_runners.TryGetValue(task.Id, out var running))
        {
            running.Runner.SetDesired(task);
            return;
        }

        var runner = new TaskRunner(task, containers?.GetValueOrDefault(task.Id), context, OnTaskStarted, time, log);

        // Add the runner before it starts: it must be registered by the time the task is reported as running.
        context.Runners.Add(runner);
        _runners[task.Id] = new RunningTask(runner, RunAsync(runner, ct));
    }

    // If the inbox is full, this message is dropped: the regular comparison finds the same.
    private void OnTaskStarted(TaskId id) =>
        _inputs.Writer.TryWrite(new NodeTaskReconcilerMessage.ContainerStarted(id));

    private async Task RunAsync(TaskRunner runner, CancellationToken ct)
    {
        await runner.RunAsync(ct);
        _inputs.Writer.TryWrite(new NodeTaskReconcilerMessage.RunnerCompleted(runner.Id));
    }

    // The manager's later assignments still apply when it is reachable again; by then these tasks have stopped, and the
    // worker reports that.
    private void StopCutOff(TimeSpan since)
    {
        foreach (
            var runner in _runners
                .Values.Select(r => r.Runner)
                .Where(r => r.Wanted is { Desired: <= DesiredTaskState.Running } desired && desired.StopAfter <= since)
        )
        {
            LogCutOff(runner.Id, since.TotalSeconds);
            runner.SetDesired(runner.Wanted with { Desired = DesiredTaskState.Shutdown });
        }
    }

    private async Task StopStaleUsersAsync(IReadOnlyList<StaleVolume> stale, CancellationToken ct)
    {
        foreach (var (task, volume) in await StaleVolumeUsers.FindAsync(context.Volumes, stale, ct))
        {
            if (Find(task) is not { Wanted.Desired: <= DesiredTaskState.Running } runner)
                continue;

            LogStaleVolume(task, volume);
            runner.SetDesired(runner.Wanted with { Desired = DesiredTaskState.Shutdown });
        }
    }

    // Only the containers that were saved are looked after. Nothing is created or removed until a manager sends the full set.
    private async Task RestoreAsync(CancellationToken ct)
    {
        if (_hasFullSet || _isRestored)
            return;
        var containers = await ListAsync(ct);
        foreach (var id in containers.Keys)
        {
            if (context.SavedTasks.Open(id).Load(saved => saved.Task) is { } task)
                SetDesired(task, containers, ct);
        }

        _isRestored = true;
    }

    // The manager has deleted the task: remove its container, then its runner.
    private void Forget(TaskId id)
    {
        _desired.Remove(id);
        if (_runners.TryGetValue(id, out var running))
            running.Runner.SetDesired(running.Runner.Wanted with { Desired = DesiredTaskState.Remove });
    }

    private void DropFinished()
    {
        var count = _runners.Count;
        foreach (var (id, running) in _runners)
        {
            if (running.Loop.IsCompleted && !_desired.ContainsKey(id) && _runners.Remove(id))
                context.Outbox.Forget(id);
        }

        if (_runners.Count < count)
            context.ProjectMounts.RemoveUnused(_runners.Values.Select(running => running.Runner.Wanted));
    }

    private async Task CompareAsync(CancellationToken ct)
    {
        if (!_hasFullSet && _runners.Count == 0)
            return;

        if (!_isQuiet || time.GetElapsedTime(_listedAt) >= QuietListInterval || Current.Any(MayHaveEnded))
            await CompareContainersAsync(ct);
        if (!_hasFullSet)
            return;

        await context.Networks.InspectExternalNetworksAsync(ct);
        await context.Networks.RemoveUnusedAsync(GetNetworksInUse(), ct);
        onMoved(GetResolverClients());
    }

    private bool MayHaveEnded(TaskRunner runner) =>
        runner.IsMissed
        || (runner.Container is { Phase: ContainerPhase.Running } container && !context.Processes.IsRunning(container));

    private async Task CompareContainersAsync(CancellationToken ct)
    {
        // Set first, so that an event during the call counts for the next resync.
        (_isQuiet, _listedAt) = (true, time.GetTimestamp());
        var containers = await ListAsync(ct);
        foreach (var (id, running) in _runners)
        {
            var known = running.Runner.Container;
            var found = containers.GetValueOrDefault(id);
            if (known?.Id != found?.Id || known?.Phase != found?.Phase || running.Runner.IsMissed)
            {
                running.Runner.MarkStale();
                RecordActivity();
            }
        }

        RemoveOrphans(containers, ct);
        if (_orphans.HasRemovals)
            RecordActivity();
    }

    private async Task<Dictionary<TaskId, ObservedTaskContainer>> ListAsync(CancellationToken ct)
    {
        var containers = new Dictionary<TaskId, ObservedTaskContainer>();
        var initContainers = new List<KeyValuePair<TaskId, ObservedTaskContainer>>();
        var ours = EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={context.ClusterId}");
        foreach (var summary in await context.Engine.Containers.ListAsync(ours, all: true, ct))
        {
            var container = new ObservedTaskContainer(summary.Id, ObservedTaskContainer.ToPhase(summary.State));
            if (GantryObjectLabels.FindTaskId(summary.Labels) is { } id)
                containers[id] = container;
            else if (GantryObjectLabels.FindTaskId(summary.Labels, GantryObjectLabels.InitForTask) is { } owner)
                initContainers.Add(new(owner, container));
        }

        // An init container does not outlive the container of its task.
        _orphans.Remove(initContainers.Where(init => !containers.ContainsKey(init.Key)), ct);
        return containers;
    }

    // Containers with our label but without a task: left by a crash between two steps, a restored store, or a lost
    // node.
    private void RemoveOrphans(Dictionary<TaskId, ObservedTaskContainer> containers, CancellationToken ct)
    {
        if (_hasFullSet)
            _orphans.Remove(containers.Where(c => !_desired.ContainsKey(c.Key) && !_runners.ContainsKey(c.Key)), ct);
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Cannot compare the running containers with the assigned tasks; retrying: {Reason}"
    )]
    private partial void LogEngineFailed(string reason);

    [LoggerMessage(LogLevel.Error, "Processing an update failed, retrying")]
    private partial void LogFailed(Exception failure);

    [LoggerMessage(
        LogLevel.Warning,
        "Stopping task {TaskId}: no manager has been reachable for {Seconds:0} s (x-gantry.node_loss.stop_after)"
    )]
    private partial void LogCutOff(TaskId taskId, double seconds);

    [LoggerMessage(
        LogLevel.Warning,
        "Stopping task {TaskId}: another node says that volume {Volume} was replaced while this node was unreachable"
    )]
    private partial void LogStaleVolume(TaskId taskId, string volume);

    private sealed record RunningTask(TaskRunner Runner, Task Loop);
}
