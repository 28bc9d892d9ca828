using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;
using Gantry.Worker.Probes;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Tasks;

/// <summary>
/// What all task runners of a node share: the engine with its images, networks and volumes, the probes, the status
/// outbox, and the limit on concurrent starts.
/// </summary>
internal sealed record TaskRunnerContext(
    IEngine Engine,
    string ClusterId,
    NodeImagePuller Images,
    NodeNetworkProvisioner Networks,
    NodeVolumeProvisioner Volumes,
    ProbeRunner Probes,
    TaskStatusOutbox Outbox,
    ContainerStartLimiter Turns,
    WorkerIdentity Self)
{
    public required TaskSecretFiles Files { get; init; }

    public VolumeArchiver VolumeContents { get; init; } = new(Engine, Volumes, Path.GetTempPath(), TimeProvider.System);

    public StorageHandoverCheck Handover { get; } = new(Engine, ClusterId);

    /// <summary>The containers that published ports lead to.</summary>
    public PublishedBackendAddresses Published { get; init; } = new();

    /// <summary>Runs the start of a container on several networks: see <see cref="Dns.StartingDnsClients"/>.</summary>
    public Func<Func<Task>, Task> StartOnSeveralNetworks { get; init; } = static start => start();

    /// <summary>Returns the number of connections that others have open to a container, given its first process.</summary>
    public Func<int, int> ConnectionsOf { get; init; } = InboundConnectionCounter.Of;

    /// <summary>Makes the kernel forget a container's ended connections, and returns whether a client is still connecting.</summary>
    public Func<IEnumerable<TaskAddress>, bool> ForgetConnections { get; init; } = ConntrackTable.ForgetEnded;

    /// <summary>Whether the kernel still has the container's first process. Also false if this worker cannot see it.</summary>
    public Func<ObservedTaskContainer, bool> HasProcess { get; init; } = static _ => false;

    /// <summary>Calls back when the process with a PID has ended.</summary>
    public Action<int, Action> WhenProcessEnds { get; init; } = static (_, _) => { };
}

/// <summary>Limits how many containers an engine creates and starts at once. One turn covers both steps.</summary>
/// <remarks>
/// With separate turns, all containers of a deploy would be created before the first one starts, and nothing would be in
/// service until then.
/// </remarks>
internal sealed class ContainerStartLimiter(int atOnce) : IDisposable
{
    private readonly SemaphoreSlim _free = new(atOnce);

    /// <returns>Dispose it to end the turn.</returns>
    public async Task<IDisposable> TakeAsync(CancellationToken ct)
    {
        await _free.WaitAsync(ct);
        return new StartPermit(_free);
    }

    public void Dispose() => _free.Dispose();

    private sealed class StartPermit(SemaphoreSlim free) : IDisposable
    {
        private bool _isOver;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isOver, true))
                free.Release();
        }
    }
}

/// <summary>
/// Identity of this worker. The id is stored in its data folder: a new folder is a new node, an equal hostname is not
/// the same node.
/// </summary>
/// <param name="Address">The address at which others reach this node.</param>
internal sealed record WorkerIdentity(NodeId Id, string Name, string Address)
{
    /// <inheritdoc cref="Model.Wire.WorkerHello.Process"/>
    public string? Process { get; init; }

    /// <summary>Null if WireGuard is not installed.</summary>
    public WireGuardIdentity? Mesh { get; init; }

    /// <summary>Finds the address anew, for each session: the machine may have got another. Null: it was given, and stays.</summary>
    public Func<string>? DetectAddress { get; init; }
}

/// <summary>Queues status reports of tasks: keeps the newest per task until the manager has stored it.</summary>
internal sealed class TaskStatusOutbox
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TaskId, (ReportedTaskStatus Report, long Sequence)> _newest = [];
    private readonly Dictionary<TaskId, ReportedTaskStatus> _last = [];
    private long _sequence;
    private TaskCompletionSource _waiting = NewSignal();
    private TaskCompletionSource _urgent = NewSignal();

    /// <param name="isUrgent">False if the report can be delayed and batched, because nobody acts on it.</param>
    public void Put(ReportedTaskStatus report, bool isUrgent)
    {
        lock (_lock)
        {
            _newest[report.Id] = (report, ++_sequence);
            _last[report.Id] = report;
            _waiting.TrySetResult();
            if (isUrgent)
                _urgent.TrySetResult();
        }
    }

    /// <summary>Queues the last report of the task again, also if the manager has stored it.</summary>
    /// <returns>False if there has been none.</returns>
    public bool TryRepeat(TaskId id)
    {
        lock (_lock)
        {
            if (!_last.TryGetValue(id, out var report))
                return false;
            Put(report, isUrgent: false);
            return true;
        }
    }

    /// <summary>Drops what <see cref="TryRepeat"/> keeps of a task that has left the node.</summary>
    public void Forget(TaskId id)
    {
        lock (_lock)
            _last.Remove(id);
    }

    /// <summary>Completes when there is a report to send.</summary>
    public Task WhenWaiting()
    {
        lock (_lock)
            return _waiting.Task;
    }

    /// <summary>Completes when there is an urgent report to send.</summary>
    public Task WhenUrgent()
    {
        lock (_lock)
            return _urgent.Task;
    }

    /// <returns>All unsent reports, oldest first, and the mark to pass to <see cref="Acknowledge"/> once they are stored.</returns>
    public (IReadOnlyList<ReportedTaskStatus> Reports, long Mark) Take()
    {
        lock (_lock)
        {
            if (_urgent.Task.IsCompleted)
                _urgent = NewSignal();
            return ([.. _newest.Values.OrderBy(v => v.Sequence).Select(v => v.Report)], _sequence);
        }
    }

    /// <summary>Removes the reports that were stored; newer ones are kept.</summary>
    public void Acknowledge(long mark)
    {
        lock (_lock)
        {
            foreach (var (id, entry) in _newest)
            {
                if (entry.Sequence <= mark)
                    _newest.Remove(id);
            }

            if (_newest.Count == 0 && _waiting.Task.IsCompleted)
                _waiting = NewSignal();
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
