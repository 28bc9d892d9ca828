using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>Compares the managers in the store with the members of etcd, and says what to do next. Pure.</summary>
internal static class MembershipDecision
{
    /// <summary>How long a promotion may take, including the wait for other promotions.</summary>
    public static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(2);

    /// <summary>How long after its start a failed promotion is still listed.</summary>
    private static readonly TimeSpan FailureRetention = TimeSpan.FromMinutes(10);

    /// <summary>Records the promotions and demotions that have ended.</summary>
    /// <param name="describeTimeout">Says why the promotion of a member has not completed.</param>
    public static void RecordProgress(
        Transaction tx,
        IReadOnlyList<EtcdPeer> peers,
        Func<ManagerMember, string> describeTimeout,
        DateTimeOffset now
    )
    {
        foreach (var member in tx.State.GetAll<ManagerMember>())
        {
            switch (member.Phase, peers.FirstOrDefault(peer => peer.BelongsTo(member)))
            {
                case (ManagerPhase.Joining, { IsLearner: false }):
                    tx.Put(member with { Phase = ManagerPhase.Active, Problem = null });
                    RecordRole(tx, member, ManagerEventType.Joined, "is now a manager.", now);
                    break;
                case (ManagerPhase.Joining, _) when now - member.RequestedAt > JoinTimeout:
                    Fail(tx, member, describeTimeout(member), now);
                    break;
                case (ManagerPhase.Leaving, null):
                    tx.Remove(member);
                    RecordRole(tx, member, ManagerEventType.Left, "is now a worker.", now);
                    break;
                case (ManagerPhase.Failed, null) when now - member.RequestedAt > FailureRetention:
                    tx.Remove(member);
                    break;
                default:
                    break;
            }
        }
    }

    /// <summary>
    /// The peers of managers that run no etcd members: a promotion ends when the node is in contact, and a demotion at
    /// once. The leader hands over first.
    /// </summary>
    public static IReadOnlyList<EtcdPeer> InferPeers(
        IReadOnlyList<ManagerMember> members,
        NodeId? leader,
        Func<NodeId, bool> isReachable
    ) =>
        [
            .. members
                .Where(m => m.Phase == ManagerPhase.Leaving ? m.NodeId == leader : isReachable(m.NodeId))
                .Select(m => new EtcdPeer(Id: 0, m.Id, PeerUrl: "", IsLearner: false)),
        ];

    public static void Fail(Transaction tx, ManagerMember member, string reason, DateTimeOffset now)
    {
        tx.Put(member with { Phase = ManagerPhase.Failed, Problem = reason });
        RecordRole(
            tx,
            member,
            ManagerEventType.Failed,
            $"could not become a manager, and stays a worker. {reason}",
            now
        );
    }

    /// <returns>The next change of etcd's members; null if there is none for now.</returns>
    public static MembershipStep? FindNextStep(
        IReadOnlyList<ManagerMember> members,
        IReadOnlyList<EtcdPeer> peers,
        NodeId? leader,
        Func<NodeId, bool> isReachable
    )
    {
        // Dead members go first, so that the quorum holds at every step. The leader hands over before it is removed.
        var removals =
            from peer in peers
            let member = members.FirstOrDefault(peer.BelongsTo)
            where member is null || (member.Phase == ManagerPhase.Leaving && member.NodeId != leader)
            orderby member is not null && isReachable(member.NodeId)
            select new MembershipStep(MembershipAction.Remove, member, peer.Id);
        if (removals.FirstOrDefault() is { } removal)
            return removal;

        // etcd allows one learner at a time.
        if (peers.FirstOrDefault(peer => peer.IsLearner) is { } learner)
            return members.First(learner.BelongsTo) is var member && isReachable(member.NodeId)
                ? new MembershipStep(MembershipAction.Promote, member, learner.Id)
                : null;
        return members
            .Where(m =>
                m is { Phase: ManagerPhase.Joining, PeerUrl: not null } && !peers.Any(peer => peer.BelongsTo(m))
            )
            .Select(m => new MembershipStep(MembershipAction.AddLearner, m, PeerId: 0))
            .FirstOrDefault();
    }

    private static void RecordRole(
        Transaction tx,
        ManagerMember member,
        string eventType,
        string result,
        DateTimeOffset now
    )
    {
        if (tx.State.Find(member.NodeId) is not { } node)
            return;
        tx.Put(node with { IsManager = tx.State.FindMember(node.Id) is not null });
        tx.AddEvent(new ClusterEvent(now, eventType, $"Node {node.Name} {result}") { NodeId = node.Id });
    }
}
