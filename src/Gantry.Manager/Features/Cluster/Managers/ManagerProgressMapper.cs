using Gantry.Model.Api;
using Gantry.Model.Managers;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>Tells how far a node has come to its new role. Pure.</summary>
/// <remarks>In each method, the manager is null if the node is a worker.</remarks>
internal static class ManagerProgressMapper
{
    public const string Worker = "worker";

    public static ChangeProgress ForPromotion(string node, ManagerItem? manager) =>
        manager?.Role switch
        {
            ManagerItem.Joining => new(ChangeProgressState.Running, $"{node} copies the state of the cluster."),
            ManagerItem.Leader or ManagerItem.Follower => new(ChangeProgressState.Succeeded, $"{node} is a manager."),
            _ => new(ChangeProgressState.Failed, $"{node} stays a worker."),
        };

    // A leader that is demoted keeps its role until it has handed over.
    public static ChangeProgress ForDemotion(string node, ManagerItem? manager, ManagerPhase? phase)
    {
        if (phase == ManagerPhase.Leaving)
            return new(ChangeProgressState.Running, $"{node} leaves the managers.");
        return manager?.Role is null or ManagerItem.Failed
            ? new(ChangeProgressState.Succeeded, $"{node} is a worker.")
            : new(ChangeProgressState.Failed, $"{node} is still a manager.");
    }

    /// <param name="isSuccessor">Whether the present leader was asked to hand over to it.</param>
    public static ChangeProgress ForTransfer(string node, ManagerItem? manager, bool isSuccessor)
    {
        if (manager?.Role == ManagerItem.Leader)
            return new(ChangeProgressState.Succeeded, $"{node} is the leader.");
        return isSuccessor && manager is { IsReachable: true }
            ? new(ChangeProgressState.Running, $"The leader hands over to {node}.")
            : new(ChangeProgressState.Failed, $"{node} did not become the leader.");
    }
}
