using Gantry.Model.Ids;
using Gantry.Nodes.Replication;
using Gantry.Worker.Session.Https;

namespace Gantry.Nodes.Managers;

/// <summary>The parts that one of several managers runs, whether it leads or follows.</summary>
/// <param name="Client">Holds the certificate of the manager's node.</param>
internal sealed record ManagerReplica(
    IManagerEtcd Etcd,
    LeaderTracker Tracker,
    KeyReplicator Keys,
    HttpsManagerClient Client
)
{
    public NodeId NodeId => Client.Credentials.Id;
}
