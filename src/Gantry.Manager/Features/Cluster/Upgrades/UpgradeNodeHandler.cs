using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>The operation in which one node tries the new binary, and installs it.</summary>
internal sealed class UpgradeNodeHandler(NodeClient client, ManagerHealthTracker managers, TimeProvider time)
    : INodeOperationHandler
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The time that a node gets after its trial, to start the installed binary.</summary>
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(60);

    public static TimeSpan GetTimeout(ClusterUpgrade upgrade) => upgrade.NodeTimeout + RestartTimeout;

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.Upgrade;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var upgrade = UpgradeTransitions.FindRunning(attempt.State)
            ?? throw new NodeOperationException("The upgrade has ended.");
        var command = new NodeCommand.RunBinary(upgrade.Checksum, upgrade.NodeTimeout);
        await attempt.LogAsync($"Waiting until the node is healthy with version {upgrade.Version}.", ct);
        while (true)
        {
            // A node on trial takes these calls as proof that the leader finds it ready.
            if (
                attempt.State.Find(attempt.NodeId) is { State: NodeState.Ready } node
                && (!node.IsManager || managers.IsReachable(node.Id))
                && await TryAdvanceAsync(node.Id, command, ct)
            )
                return;

            await Task.Delay(PollInterval, time, ct);
        }
    }

    private async Task<bool> TryAdvanceAsync(NodeId node, NodeCommand.RunBinary command, CancellationToken ct)
    {
        try
        {
            return await client.CallAsync(node, command, ct);
        }
        catch (NodeOperationException ex)
        {
            // The node restarts twice during its upgrade.
            return ex.IsTransient ? false : throw new NodeOperationException(ex.Reason, ex);
        }
    }
}
