using Gantry.Model.Managers;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>One change of etcd's members.</summary>
/// <param name="Member">Null when the etcd member of a failed promotion is removed.</param>
/// <param name="PeerId">0 for a member that is to be added.</param>
internal sealed record MembershipStep(MembershipAction Action, ManagerMember? Member, ulong PeerId);

/// <summary>What a <see cref="MembershipStep"/> does.</summary>
internal enum MembershipAction
{
    AddLearner,
    Promote,
    Remove,
}
