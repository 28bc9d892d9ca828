using Gantry.Manager.Features.Managers;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Model.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Upgrades;

/// <summary>Upgrades one node at a time. All progress is stored, because the leader restarts too.</summary>
internal sealed class UpgradeLoop(
    ControlApiDependencies api,
    NodeUpgradeClient client,
    ManagerHealthTracker managers,
    ILogger<UpgradeLoop> log
) : LeaderLoop(api.Time, log)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The time that a node gets after its trial, to start the installed binary.</summary>
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(60);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (true)
        {
            var state = api.Store.Current;
            var upgrade = UpgradeTransitions.FindRunning(state);
            if (upgrade?.Current is { } id && state.Find(id) is { } node)
            {
                var problem = await UpgradeNodeAsync(upgrade, node, leadership);
                await api.Store.UpdateAsync(
                    tx =>
                    {
                        if (problem is null)
                            UpgradeTransitions.CompleteNode(tx, upgrade, node, api.Time.GetUtcNow());
                        else
                            UpgradeTransitions.Fail(
                                tx,
                                upgrade,
                                $"Node {node.Name} failed. {problem}",
                                api.Time.GetUtcNow()
                            );
                    },
                    leadership
                );
            }
            else if (upgrade is not null)
            {
                await api.Store.UpdateAsync(
                    tx => UpgradeTransitions.Advance(tx, upgrade, api.System.NodeId(), api.Time.GetUtcNow()),
                    leadership
                );
            }

            await Task.Delay(PollInterval, api.Time, leadership);
            await api.Store.WaitForChangeAsync(state.Revision, leadership);
        }
    }

    /// <returns>Why it failed; null if it succeeded.</returns>
    private async Task<string?> UpgradeNodeAsync(ClusterUpgrade upgrade, Node node, CancellationToken ct)
    {
        var (request, since) = (new NodeUpgradeRequest(upgrade.Checksum, upgrade.NodeTimeout), api.Time.GetTimestamp());
        while (api.Time.GetElapsedTime(since) < upgrade.NodeTimeout + RestartTimeout)
        {
            // A node on trial takes these calls as proof that the leader finds it ready.
            if (
                api.Store.Current.Find(node.Id) is { State: NodeState.Ready }
                && (!node.IsManager || managers.IsReachable(node.Id))
                && await client.TryCallAsync(node, WorkerStreamType.RunBinary, request, ct) is { } result
                && (result.IsUpgraded || result.Problem is not null)
            )
                return result.Problem;
            await Task.Delay(PollInterval, api.Time, ct);
        }

        return "It did not become healthy again. Check the machine and its log.";
    }
}
