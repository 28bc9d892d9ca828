using Gantry.Model.Managers;

namespace Gantry.Store.Etcd;

/// <summary>An entry in etcd's own list of members.</summary>
/// <param name="Name">Empty until the member has started.</param>
/// <param name="IsLearner">Whether it receives the data, but has no vote.</param>
internal sealed record EtcdPeer(ulong Id, string Name, string PeerUrl, bool IsLearner)
{
    public bool BelongsTo(ManagerMember member) => Name.Length > 0 ? Name == member.Id : PeerUrl == member.PeerUrl;
}
