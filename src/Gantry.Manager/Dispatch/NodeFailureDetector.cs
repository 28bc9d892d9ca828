using Gantry.Manager.Leadership;
using Gantry.Model.Nodes;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>Detects nodes that stop sending heartbeats, and those that return.</summary>
internal sealed partial class NodeFailureDetector(
    StateStore store,
    NodeHeartbeatTracker heartbeats,
    TimeProvider time,
    ILogger<NodeFailureDetector> log
) : LeaderLoop(time, log)
{
    /// <summary>
    /// If a wait took this much longer than planned, the manager itself was suspended and may have missed heartbeats.
    /// </summary>
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private readonly HeartbeatMonitor _monitor = new(heartbeats);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (!leadership.IsCancellationRequested)
        {
            if (
                _monitor.IsNews(_monitor.Evaluate(store.Current))
                || NodeStateChangeWriter.FindStabilizedNodes(store.Current, Time.GetUtcNow()).Any()
            )
                await _monitor.ApplyAsync(store, Time, leadership);

            var wait = Wait(_monitor.Evaluate(store.Current));
            var asleep = Time.GetTimestamp();
            await heartbeats.WaitAsync(
                store.Current.Nodes.Where(n => n.State is NodeState.Down or NodeState.Suspected).Select(n => n.Id),
                wait,
                leadership
            );
            if (Time.GetElapsedTime(asleep) > wait + StallThreshold)
            {
                LogOverslept(Time.GetElapsedTime(asleep).TotalSeconds);
                heartbeats.Reset();
            }
        }
    }

    private TimeSpan Wait(NodeLivenessDecision decision)
    {
        var now = Time.GetUtcNow();
        var settles = store
            .Current.Nodes.Select(n => n.SettledAt - now)
            .Where(w => w is not null)
            .DefaultIfEmpty()
            .Min();
        var wait =
            settles is null || decision.NextLook < settles
                ? decision.NextLook ?? store.Current.Settings.Liveness.SuspectAfter
                : settles.Value;
        return wait < MinWait ? MinWait
            : wait > MaxWait ? MaxWait
            : wait;
    }

    [LoggerMessage(
        LogLevel.Warning,
        "This manager was suspended for {Seconds:0} s; restarting the heartbeat timeouts of all nodes"
    )]
    private partial void LogOverslept(double seconds);
}
