using Gantry.Model.Managers;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>A manager's link to the other managers.</summary>
internal interface IManagerQuorum
{
    EtcdMemberStatus EtcdStatus { get; }

    /// <summary>Asks the quorum whether this manager still leads. Returns false if it does not, or cannot tell.</summary>
    Task<bool> ConfirmLeadershipAsync();

    /// <summary>Returns whether this manager can open a connection to the peer port of another.</summary>
    Task<bool> CanConnectAsync(Uri peer, CancellationToken ct);
}
