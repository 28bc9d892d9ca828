using Gantry.Model.Ids;
using Gantry.Model.Managers;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>What a manager asks of the node that it runs on. Each method returns null if it finds nothing.</summary>
internal interface IManagerMachine
{
    /// <inheritdoc cref="ManagerPing.DiskShare"/>
    double? GetDiskShare();

    /// <summary>Returns the path of etcd, for nodes that have none.</summary>
    string? FindEtcdBinary();

    /// <summary>Returns why this manager cannot get further managers.</summary>
    string? FindPromotionProblem();

    /// <summary>Returns which loops of this process keep failing.</summary>
    string? FindLoopProblem();

    /// <summary>Returns why it cannot save changes.</summary>
    string? FindStoreProblem();

    /// <summary>Returns each <see cref="SharedOption"/> that would change if the node with these options led.</summary>
    List<string> FindOtherOptions(NodeId other, IReadOnlyDictionary<string, string> options);
}
