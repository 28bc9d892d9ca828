using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Records which node tried to access something that belongs to another. Repeated attempts must not flood the events.
/// </summary>
internal sealed partial class DeniedNodeRequestRecorder(
    StateStore store,
    TimeProvider time,
    ILogger<DeniedNodeRequestRecorder> log
)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(NodeId Node, string Kind), long> _recorded = [];

    /// <summary>Returns at once: a refused request does not wait for the disk.</summary>
    /// <param name="kind">
    /// One of a few fixed words. Each is rate-limited separately, so that frequent refusals of one kind do not hide
    /// others.
    /// </param>
    public void Record(NodeId node, string kind, string description)
    {
        LogRefused(node, description);
        if (ShouldRecord(node, kind))
            _ = RecordAsync(node, description);
    }

    /// <summary>
    /// Records a report about tasks of other nodes; they are ignored, and the rest of the report counts. Normal for a
    /// moment after a backup was restored, otherwise a sign of a compromised node.
    /// </summary>
    public void RecordForeignTasks(TaskStatusReport report)
    {
        var state = store.Current;
        if (
            report
                .Tasks.Select(t => state.Find(t.Id))
                .FirstOrDefault(t => t?.NodeId is { } owner && owner != report.NodeId) is
            { } foreign
        )
            Record(
                report.NodeId,
                "reports",
                $"The node reported the status of task {foreign.Name}, which does not run on it."
            );
    }

    private bool ShouldRecord(NodeId node, string kind)
    {
        var now = time.GetTimestamp();
        lock (_recorded)
        {
            // Older entries no longer limit anything.
            foreach (var (rejection, at) in _recorded)
            {
                if (time.GetElapsedTime(at, now) >= MinInterval)
                    _recorded.Remove(rejection);
            }

            return _recorded.TryAdd((node, kind), now);
        }
    }

    private async Task RecordAsync(NodeId node, string description)
    {
        try
        {
            await store.UpdateAsync(
                tx =>
                {
                    var name = tx.State.Find(node)?.Name ?? $"{node}";
                    tx.AddEvent(
                        new ClusterEvent(
                            time.GetUtcNow(),
                            EventType.NodeRefused,
                            $"Request of node {name} rejected. {description}"
                        )
                        {
                            NodeId = node,
                        }
                    );
                },
                CancellationToken.None
            );
        }
        catch (StoreUnavailableException)
        {
            // The denial is already in the log.
        }
    }

    [LoggerMessage(LogLevel.Warning, "Request of node {Node} rejected: {What}")]
    private partial void LogRefused(NodeId node, string what);
}
