using Gantry.Model.Threading;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>Watches the engine's events to wake the affected tasks, and tracks whether the engine answers.</summary>
internal sealed partial class EngineWatcher(
    TaskRunnerContext context,
    NodeTaskReconciler tasks,
    TimeProvider time,
    ILogger<EngineWatcher> log
) : BackgroundService
{
    /// <summary>
    /// The number of consecutive timeouts that indicates a deadlock. A single one may mean only a busy engine, and a
    /// node whose engine counts as down has its tasks replaced.
    /// </summary>
    private const int DeadlockThreshold = 2;

    private const string DeadlockMessage =
        "Docker answers pings, but has not answered a request to list networks for a minute, and cannot start or stop containers then. "
        + "Restart it (systemctl restart docker). If it is older than 23.0, upgrade it: those versions can deadlock like this.";

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PingIntervalWhileDown = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ListInterval = TimeSpan.FromSeconds(15);

    private readonly ChangeSignal _stateChanged = new();
    private volatile string? _problem;
    private volatile int _lost;
    private volatile int _listTimeouts;

    /// <summary>Why the engine does not respond; null while it does.</summary>
    public string? Problem => _problem;

    /// <summary>Completes when the engine stops responding or responds again.</summary>
    public Task Turn => _stateChanged.Next;

    /// <summary>
    /// How often the connection was lost. After each loss the engine may have changed, since an upgrade restarts it.
    /// </summary>
    public int Lost => _lost;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(ListenAsync(stoppingToken), PingAsync(stoppingToken), ListNetworksAsync(stoppingToken));

    private async Task ListenAsync(CancellationToken ct)
    {
        var filter = EngineObjectFilter
            .FromLabel($"{GantryObjectLabels.Cluster}={context.ClusterId}")
            .With("type", "container");
        while (!ct.IsCancellationRequested)
        {
            try
            {
                // Changes from before the subscription are found by a full comparison, not by requesting old events:
                // the engine keeps only the last 256, and none from before its own start.
                context.Networks.Forget();
                tasks.RecordActivity();
                await tasks.PostAsync(new NodeTaskReconcilerMessage.Resync(), ct);
                await foreach (var engineEvent in context.Engine.WatchEventsAsync(filter, since: null, ct))
                    await HandleAsync(engineEvent, ct);
            }
            catch (EngineException ex) when (!ct.IsCancellationRequested)
            {
                Become(ex.Message);
                LogLost(ex.Message);
            }
            catch (Exception ex) when (!ct.IsCancellationRequested)
            {
                // Loop boundary: without events, changes are found only some seconds later.
                LogBroken(ex);
            }

            context.EngineInfo = null;
            _lost++;
            await Task.Delay(ReconnectDelay, time, ct);
        }
    }

    private async Task HandleAsync(EngineEvent engineEvent, CancellationToken ct)
    {
        // Health checks cause these all the time.
        if (!engineEvent.Action.StartsWith("exec_", StringComparison.Ordinal))
            tasks.RecordActivity();
        if (GantryObjectLabels.FindTaskId(engineEvent.Actor.Attributes) is not { } id)
            return;
        if (engineEvent.Action == "kill")
            tasks.Find(id)?.Interruption.RecordSignal(engineEvent.Actor.Attributes.GetValueOrDefault("signal"));
        else if (IsStateChange(engineEvent.Action))
            await tasks.ReportChangeAsync(id, ct);
    }

    private void Become(string? problem)
    {
        var turns = _problem is null != problem is null;
        _problem = problem;
        if (turns)
            _stateChanged.Raise();
        foreach (var runner in tasks.Current)
        {
            if (problem is not null)
                runner.CheckProcess();
            else if (turns)
                runner.MarkStale();
        }
    }

    // Our own creates and starts were already handled; execs and top change nothing.
    private static bool IsStateChange(string action) =>
        action is "die" or "destroy" or "oom" or "pause" or "unpause"
        || action.StartsWith("health_status", StringComparison.Ordinal);

    private async Task PingAsync(CancellationToken ct)
    {
        var recovery = Task.CompletedTask;
        while (!ct.IsCancellationRequested)
        {
            try
            {
                await context.Engine.PingAsync(ct);
                Become(_listTimeouts >= DeadlockThreshold ? DeadlockMessage : null);

                // It may delete a large copy, and restarts wait for this loop after an outage of the engine.
                if (recovery.IsCompleted)
                    recovery = RecoverVolumesAsync(ct);
            }
            catch (EngineException ex) when (!ct.IsCancellationRequested)
            {
                Become(ex.Message);
            }
            catch (Exception ex) when (!ct.IsCancellationRequested)
            {
                Become(ex.Message);
                LogBroken(ex);
            }

            // Containers wait for their restart until the engine is seen again, and are replaced if that takes long.
            await Task.WhenAny(Turn, Task.Delay(_problem is null ? PingInterval : PingIntervalWhileDown, time, ct));
        }

        await recovery;
    }

    // Detects a deadlocked engine. A ping takes none of the engine's locks, but listing networks takes the locks that
    // every start and stop needs (moby#46661).
    private async Task ListNetworksAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(ListInterval, time);
        while (await timer.WaitForNextTickAsync(ct))
        {
            try
            {
                await context.Networks.ListOursAsync(ct);
                _listTimeouts = 0;
            }
            catch (EngineException ex) when (ex.Failure == EngineFailureReason.DeadlinePassed)
            {
                // Do not count timeouts while pings fail too. The engine may be starting, and counts as up after its
                // first successful ping.
                if (_problem is null)
                    _listTimeouts++;
            }
            catch (Exception) when (!ct.IsCancellationRequested)
            {
                // Loop boundary. Any other failure is an answer, or fails the ping too.
                _listTimeouts = 0;
            }
        }
    }

    // Separate from the ping: an error here does not mean that the engine is down.
    private async Task RecoverVolumesAsync(CancellationToken ct)
    {
        try
        {
            await context.VolumeContents.RecoverAsync(ct);
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Loop boundary.
            LogLeft(ex.Message);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Could not clean up after an interrupted volume backup or restore, so containers may still be paused; retrying: {Reason}"
    )]
    private partial void LogLeft(string reason);

    [LoggerMessage(LogLevel.Warning, "Docker's event stream ended; reconnecting: {Reason}")]
    private partial void LogLost(string reason);

    [LoggerMessage(LogLevel.Error, "Watching Docker for container changes failed; restarting")]
    private partial void LogBroken(Exception failure);
}
