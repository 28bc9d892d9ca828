using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Has the nodes measure their kept copies, and remove those that <see cref="KeptCopyRules"/> lets expire.</summary>
internal sealed partial class KeptCopyLoop(
    StateStore store,
    NodeClient nodeClient,
    MonotonicClock clock,
    ILogger<KeptCopyLoop> log
) : SnapshotLoop(store, clock, log)
{
    private readonly ILogger _log = log;

    /// <summary>The copies of the last pass. A newer one may still be written to, by a task that is stopping.</summary>
    private HashSet<(NodeId Node, string Name)> _seen = [];

    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(30);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var earlier = _seen;
        _seen =
        [
            .. nodeClient.ReadyNodes.SelectMany(
                node => KeptCopyRules.FindAll(state, node),
                (node, copy) => (node.Id, copy.Name)
            ),
        ];
        foreach (var (node, name) in _seen.Intersect(earlier))
        {
            try
            {
                await ReviewAsync(node, name, ct);
            }
            catch (NodeOperationException ex)
            {
                LogFailed(_log, name, ex.Message);
            }
        }

        return _seen.Count == 0 ? null
            : _seen.IsSubsetOf(earlier) ? TimeSpan.FromHours(1)
            : TimeSpan.Zero;
    }

    private async Task ReviewAsync(NodeId id, string name, CancellationToken ct)
    {
        var (state, now) = (Store.Current, Time.GetUtcNow());
        if (state.Find(id) is not { } node)
            return;
        if (node.FindMarker(name)?.Kept is not { } kept)
        {
            await nodeClient.CallAsync(id, new NodeCommand.MeasureKeptCopy(name, now), ct);
            return;
        }

        if (
            !KeptCopyRules.HasExpired(state, node, name, now)
            || !await nodeClient.CallAsync(id, new NodeCommand.ExpireKeptCopy(name, kept), ct)
        )
            return;
        var message =
            $"Deleted the copy {name} on node {node.Name} ({ByteSizeFormatter.Format(kept.Bytes ?? 0)}), which a move had left behind before {kept.Since:u}.";
        var expired = new ClusterEvent(now, EventType.VolumeCopyExpired, message)
        {
            Stack = VolumeItemMapper.Find(state, name)?.Stack,
            NodeId = id,
        };
        await Store.UpdateAsync(tx => tx.AddEvent(expired), ct);
    }

    [LoggerMessage(LogLevel.Warning, "Could not measure or remove the kept copy {Volume}: {Reason}")]
    private static partial void LogFailed(ILogger log, string volume, string reason);
}
