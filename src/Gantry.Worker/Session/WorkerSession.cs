using Gantry.Host.Processes;
using Gantry.Wire;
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
    AssignmentApplier applier,
    AssignedVolumeRemover volumeRemover,
    NodeStatusCollector statusCollector,
    NodeStatusReporter reporter,
    NodeCommandServer commands,
    WorkerStateFiles stateFiles,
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

    private readonly AssignmentCodec _codec = new();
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

                    Followed = context.Followed
                        ?? await statusCollector.FindFollowedAsync(stateFiles.LoadRevision(), stoppingToken),
                };
                var helloResponse = await managerClient.RegisterAsync(hello, stoppingToken);
                if (properties.Addresses is [_, ..])
                    stateFiles.SaveAddresses(properties.Addresses);
                _term = helloResponse.Term;
                _earlierVersions += _version;
                _version = 0;
                reporter.SendsInventory = false;
                volumeRemover.Assign([]);
                context.Contact.HeartbeatEvery =
                    helloResponse.HeartbeatEvery > TimeSpan.Zero
                        ? helloResponse.HeartbeatEvery
                        : ManagerContactTracker.DefaultHeartbeatInterval;
                using var session = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
                await RunAsync(session, stoppingToken);
            }
            catch (WorkerConnectionException ex)
            {
                LogLost(ex.Message);
                context.Contact.RecordFailure(ex);
                await applier.HandleRefusalAsync(ex, _term, stoppingToken);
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

    private async Task RunAsync(CancellationTokenSource session, CancellationToken stopping)
    {
        Dictionary<Task, string> parts = new()
        {
            [ReceiveAsync(session.Token)] = "receiving assignments",
            [ReportAsync(session.Token)] = "reporting tasks",
            [RunHeartbeatLoopAsync(session.Token)] = "heartbeats",
            [reporter.ReportAsync(session.Token)] = "reporting the node",
            [reporter.WatchInventoryAsync(session.Token)] = "watching networks and volumes",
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
            reporter.SendsInventory = message.WantsInventory ?? reporter.SendsInventory;
            if (message.StreamId is { } streamId)
                _ = ServeAsync(streamId, ct);
            if (message.Assignments is { } assignments)
                await FollowAsync(assignments, ct);
            reporter.RecordActivity();
        }
    }

    private async Task ServeAsync(string streamId, CancellationToken ct)
    {
        await commands.ServeAsync(streamId, ct);
        reporter.RecordActivity();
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
        context.Contact.RecordContact();
        Failpoint.Hit("worker.after-assignment");

        await applier.ApplyAsync(assignments, overall, ct);

        // The next session may have begun, with newer versions.
        if (overall == _earlierVersions + _version)
            applier.ApplyRoutes(assignments, overall);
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
        using var timer = new PeriodicTimer(context.Contact.HeartbeatEvery, time);
        var tick = timer.WaitForNextTickAsync(ct).AsTask();
        while (true)
        {
            // Read before the version, so that no change is missed: others may wait for this node.
            var changes = applier.GetAppliedChanges();
            var applied = Math.Max(0, applier.AppliedVersion - _earlierVersions);
            var response = await managerClient.SendHeartbeatAsync(identity.Id, new Heartbeat(_term, applied), ct);
            context.Contact.RecordContact();
            if (context.Runners.Current.Any(runner => runner.Wanted.StopAfter is not null))
                await stateFiles.SaveContactAsync(ct);
            if (response.HeartbeatEvery is { } interval && interval > TimeSpan.Zero && interval != timer.Period)
                context.Contact.HeartbeatEvery = timer.Period = interval;
            if (await Task.WhenAny([tick, .. changes]) != tick)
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
            var removed = await volumeRemover.RemoveNextAsync(ct);
            if (removed.Count > 0)
                await managerClient.ReportAsync(
                    new TaskStatusReport(identity.Id, _term, []) { RemovedVolumes = removed },
                    ct
                );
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
}
