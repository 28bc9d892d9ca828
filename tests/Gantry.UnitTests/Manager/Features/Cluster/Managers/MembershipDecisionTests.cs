using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;

namespace Gantry.UnitTests.Manager.Features.Cluster.Managers;

/// <summary>The order in which managers are added to etcd and removed from it.</summary>
public sealed class MembershipDecisionTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    private readonly ManagerMember _leader = CreateMember(ManagerPhase.Active);

    [Fact]
    public void A_second_promotion_waits_for_the_first_learner_which_gets_no_vote_until_it_is_in_contact()
    {
        var (first, second) = (CreateMember(ManagerPhase.Joining), CreateMember(ManagerPhase.Joining));
        EtcdPeer[] peers = [ToPeer(_leader), ToPeer(first) with { Name = "", IsLearner = true }];

        Assert.Null(Decide([first, second], peers, dead: first));
        Assert.Equal((MembershipAction.Promote, first), Decide([first, second], peers));
        Assert.Equal((MembershipAction.AddLearner, second), Decide([first, second], [peers[0], ToPeer(first)]));
    }

    [Fact]
    public void A_dead_member_is_removed_before_a_living_one_and_the_leader_never_removes_itself()
    {
        var (living, dead) = (CreateMember(ManagerPhase.Leaving), CreateMember(ManagerPhase.Leaving));

        Assert.Equal(
            (MembershipAction.Remove, dead),
            Decide([living, dead], [ToPeer(_leader), ToPeer(living), ToPeer(dead)], dead)
        );
        Assert.Null(MembershipDecision.FindNextStep([living], [ToPeer(living)], living.NodeId, _ => true));
    }

    [Theory]
    [InlineData(true, ManagerPhase.Failed)]
    [InlineData(false, ManagerPhase.Active)]
    public void A_promotion_that_is_overdue_is_given_up_unless_the_member_already_votes(
        bool isLearner,
        ManagerPhase expected
    )
    {
        var late = CreateMember(ManagerPhase.Joining);
        var tx = new Transaction(
            new StoredState(ClusterRevision.First, []).ToSnapshot(),
            EtcdBackend.OwnMemberLimits,
            () => { }
        );
        tx.Put(late);
        EtcdPeer[] peers = [ToPeer(_leader), ToPeer(late) with { IsLearner = isLearner }];

        MembershipDecision.RecordProgress(tx, peers, _ => "", Start + (2 * MembershipDecision.JoinTimeout));

        Assert.Equal(expected, tx.State.GetAll<ManagerMember>().Single().Phase);
        Assert.Equal(isLearner ? MembershipAction.Remove : null, Decide([.. tx.State.GetMembers()], peers)?.Action);
    }

    private static ManagerMember CreateMember(ManagerPhase phase)
    {
        var ids = IdGenerator.CreateSecure();
        var member = ManagerMember.CreateJoining(ids.CreateNodeId(), ids, Start);
        return member with { Phase = phase, PeerUrl = $"https://{member.Id}.test:4003" };
    }

    private static EtcdPeer ToPeer(ManagerMember member) => new(Id: 1, member.Id, member.PeerUrl!, IsLearner: false);

    private (MembershipAction Action, ManagerMember? Member)? Decide(
        ManagerMember[] others,
        EtcdPeer[] peers,
        ManagerMember? dead = null
    ) =>
        MembershipDecision.FindNextStep([_leader, .. others], peers, _leader.NodeId, node => node != dead?.NodeId)
            is { } step
            ? (step.Action, step.Member)
            : null;
}
