using Gantry.Host.Processes;
using Gantry.Model.Ingress;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Session;

/// <summary>
/// The worker's connection to the manager: receives assignments, sends reports and heartbeats. Reconnects forever;
/// containers are not affected.
/// </summary>
internal sealed partial class WorkerSession(
    IManagerClient managerClient,
    WorkerIdentity identity,
    TaskRunnerContext context,
    NodeTaskReconciler tasks,
    ServiceDiscoveryReconciler discovery,
    MeshReconciler mesh,
    IngressProcessSupervisor ingress,
    ImageGarbageCollector images,
    NodeStatusCollector statusCollector,
    NodeCommandServer commands,
    ManagerContactTracker contact,
    WorkerStateFiles stateFiles,
    SavedSecretStore secrets,
    TimeProvider time,
    ILogger<WorkerSession> log
) : BackgroundService
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusedDelay = TimeSpan.FromSeconds(5);

    /// <summary>How long the parts of a session that is over may take to end.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long reports that trigger no action are batched: a pull's progress, or an intermediate state.
    /// </summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(100);

    private readonly ChangeSignal _removalsAssigned = new();
    private readonly NodeStatusReporter _reporter = new(
        managerClient,
        identity,
        context,
        discovery,
        mesh,
        ingress,
        statusCollector,
        stateFiles,
        time
    );
    private readonly AssignmentCodec _codec = new();
    private IReadOnlyList<string> _volumesToRemove = [];
    private long _term;
    private long _version;

    /// <summary>
    /// Each session numbers its versions from 1. This offset is added for routes and ingress, so that a version applied
    /// in an earlier session cannot acknowledge one of this session.
    /// </summary>
    private long _earlierVersions;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var delay = ReconnectDelay;
            try
            {
                var properties = await statusCollector.GetPropertiesAsync(stoppingToken);
                var hello = new WorkerHello(
                    identity.Id,
                    identity.Name,
                    identity.GetCurrentAddress(),
                    WorkerProtocolVersion.Oldest,
                    WorkerProtocolVersion.Newest,
                    properties
                )
                {
                    Process = identity.Process,
                    ForeignRanges = await statusCollector.GetForeignRangesAsync(stoppingToken),
                    Mesh = identity.Mesh,
                    Version = identity.Version,
                    ReadsDeltas = true,
                    Followed = context.Followed
                        ?? await statusCollector.FindFollowedAsync(stateFiles.LoadRevision(), stoppingToken),
                };
                var helloResponse = await managerClient.RegisterAsync(hello, stoppingToken);
                if (properties.Addresses is [_, ..])
                    stateFiles.SaveAddresses(properties.Addresses);
                (_term, _earlierVersions, _version) = (helloResponse.Term, _earlierVersions + _version, 0);
                (_reporter.SendsInventory, _volumesToRemove) = (false, []);
                contact.HeartbeatEvery =
                    helloResponse.HeartbeatEvery > TimeSpan.Zero
                        ? helloResponse.HeartbeatEvery
                        : ManagerContactTracker.DefaultHeartbeatInterval;
                using var session = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
                await RunAsync(session, stoppingToken);
            }
            catch (WorkerConnectionException ex)
            {
                LogLost(ex.Message);
                contact.RecordFailure(ex);
                await HandleRefusalAsync(ex, stoppingToken);
                delay = ex.IsRefused ? RefusedDelay : ReconnectDelay;
            }
            catch (OperationCanceledException) when (!stoppingToken.IsCancellationRequested)
            {
                // One part of the session ended, which cancelled the others.
            }
            catch (Exception ex) when (!stoppingToken.IsCancellationRequested)
            {
                // Loop boundary: if a worker silently stopped listening, its tasks would wait forever.
                LogBroken(ex);
            }

            await Task.Delay(delay, time, stoppingToken);
        }
    }

    private async Task HandleRefusalAsync(WorkerConnectionException failure, CancellationToken ct)
    {
        // WireGuard sends a node's traffic to whichever machine last used its key.
        if (failure.IsClone)
            await mesh.FollowAsync(new AssignedMesh(IsEncrypted: false, Nodes: []), ct);
        if (!failure.IsRevoked)
            return;
        var nothing = new Assignments(_term, Version: 0, IsFull: true, Tasks: [], Gone: []);
        secrets.Follow(nothing);
        stateFiles.Save(IngressConfig.None);
        await tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(nothing), ct);
    }

    private async Task RunAsync(CancellationTokenSource session, CancellationToken stopping)
    {
        Dictionary<Task, string> parts = new()
        {
            [ReceiveAsync(session.Token)] = "receiving assignments",
            [ReportAsync(session.Token)] = "reporting tasks",
            [RunHeartbeatLoopAsync(session.Token)] = "heartbeats",
            [_reporter.ReportAsync(session.Token)] = "reporting the node",
            [_reporter.WatchInventoryAsync(session.Token)] = "watching networks and volumes",
            [RemoveVolumesAsync(session.Token)] = "removing volumes",
        };
        var first = await Task.WhenAny(parts.Keys);
        await session.CancelAsync();

        // A call to the engine or the kernel that hangs must not keep this node disconnected.
        var ended = Task.WhenAll(parts.Keys);
        if (
            await Task.WhenAny(ended, Task.Delay(ShutdownTimeout, time, CancellationToken.None)) != ended
            && !stopping.IsCancellationRequested
        )
            LogHanging(string.Join(", ", parts.Where(p => !p.Key.IsCompleted).Select(p => p.Value)));
        await first;
    }

    private async Task ReceiveAsync(CancellationToken ct)
    {
        await foreach (var message in managerClient.ReceiveAsync(identity.Id, ct))
        {
            _reporter.SendsInventory = message.WantsInventory ?? _reporter.SendsInventory;
            if (message.StreamId is { } streamId)
                _ = ServeAsync(streamId, ct);
            if (message.Assignments is { } assignments)
                await FollowAsync(assignments, ct);
            _reporter.RecordActivity();
        }
    }

    private async Task ServeAsync(string streamId, CancellationToken ct)
    {
        await commands.ServeAsync(streamId, ct);
        _reporter.RecordActivity();
    }

    private async Task FollowAsync(Assignments assignments, CancellationToken ct)
    {
        // Ignore assignments from a former leader.
        if (assignments.Term < _term)
            return;
        if (!assignments.IsFull && assignments.Version != _version + 1)
            throw new WorkerConnectionException(
                $"Missed an assignment update: expected version {_version + 1}, received {assignments.Version}. All assignments will be sent again."
            );
        assignments = _codec.Decode(assignments);
        (_term, _version) = (assignments.Term, assignments.Version);
        stateFiles.Save(context.Followed = new FollowedRevision(identity.Id, assignments.Term, assignments.Revision));
        var overall = _earlierVersions + _version;
        contact.RecordContact();
        Failpoint.Hit("worker.after-assignment");

        // Apply networks and other requirements before the tasks that need them.
        if (assignments.Networks is { } networks)
            context.Networks.Assign(networks);
        if (assignments.Volumes is { } volumes)
            context.Volumes.Assign(volumes);
        images.SetRetainedImages(assignments.ImagesToKeep, assignments.SpareImages);
        _volumesToRemove = assignments.VolumesToRemove ?? _volumesToRemove;
        _removalsAssigned.Raise();
        if (assignments.Ingress is { } routed)
        {
            ingress.Follow(routed, overall);
            stateFiles.Save(routed);
        }

        secrets.Follow(assignments);
        await tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(assignments), ct);
        await mesh.FollowAsync(assignments.Mesh, ct);

        // The next session may have begun, with newer versions.
        if (overall == _earlierVersions + _version)
            discovery.Follow(assignments with { Version = overall });
    }

    private async Task ReportAsync(CancellationToken ct)
    {
        while (true)
        {
            await context.Outbox.WaitForReportAsync().WaitAsync(ct);
            await Task.WhenAny(context.Outbox.WaitForUrgentReportAsync(), Task.Delay(ReportInterval, time, ct));
            ct.ThrowIfCancellationRequested();
            var (reports, mark) = context.Outbox.TakePending();
            Failpoint.Hit("worker.before-report");
            await managerClient.ReportAsync(new TaskStatusReport(identity.Id, _term, reports), ct);
            context.Outbox.Acknowledge(mark);
        }
    }

    private async Task RunHeartbeatLoopAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(contact.HeartbeatEvery, time);
        var tick = timer.WaitForNextTickAsync(ct).AsTask();
        while (true)
        {
            // Read before the version, so that no change is missed: others may wait for this node.
            var (applied, routed) = (discovery.AppliedChange, ingress.AppliedChange);
            var response = await managerClient.SendHeartbeatAsync(
                identity.Id,
                new Heartbeat(
                    _term,
                    Math.Max(0, ingress.GetAppliedVersion(discovery.AppliedVersion) - _earlierVersions)
                ),
                ct
            );
            contact.RecordContact();
            if (tasks.Current.Any(runner => runner.Wanted.StopAfter is not null))
                await stateFiles.SaveContactAsync(ct);
            if (response.HeartbeatEvery is { } interval && interval > TimeSpan.Zero && interval != timer.Period)
                contact.HeartbeatEvery = timer.Period = interval;
            if (await Task.WhenAny(tick, applied, routed) != tick)
                continue;
            if (!await tick)
                return;
            tick = timer.WaitForNextTickAsync(ct).AsTask();
        }
    }

    private async Task RemoveVolumesAsync(CancellationToken ct)
    {
        while (true)
        {
            for (var assigned = _removalsAssigned.Next; _volumesToRemove.Count == 0; assigned = _removalsAssigned.Next)
                await assigned.WaitAsync(ct);
            await Task.Delay(ReconnectDelay, time, ct);
            var removed = new List<string>();
            foreach (var volume in _volumesToRemove)
            {
                if (await TryRemoveAsync(volume, ct))
                    removed.Add(volume);
            }

            if (removed.Count > 0)
                await managerClient.ReportAsync(
                    new TaskStatusReport(identity.Id, _term, []) { RemovedVolumes = removed },
                    ct
                );
        }
    }

    private async Task<bool> TryRemoveAsync(string volume, CancellationToken ct)
    {
        try
        {
            return await context.Volumes.RemoveAsync(volume, ct);
        }
        catch (EngineException ex)
        {
            LogVolume(volume, ex.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Connection to the manager lost, reconnecting: {Reason}")]
    private partial void LogLost(string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "Reconnecting to the manager although parts of the previous session did not stop: {Parts}"
    )]
    private partial void LogHanging(string parts);

    [LoggerMessage(LogLevel.Error, "The session with the manager failed; restarting it")]
    private partial void LogBroken(Exception failure);

    [LoggerMessage(LogLevel.Warning, "Could not remove volume {Volume}, retrying: {Reason}")]
    private partial void LogVolume(string volume, string reason);
}
