using Gantry.Host.Processes;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>Makes the members of etcd match the managers in the store, one change at a time.</summary>
internal sealed class MembershipLoop(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    LocalManager local,
    ManagerHealthTracker health,
    IWorkerContacts workers,
    ILogger<MembershipLoop> log
) : LeaderLoop(time, log)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Pings do not change the store.</summary>
    private static readonly TimeSpan MoveInterval = TimeSpan.FromSeconds(5);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        await health.WaitForFollowersAsync(leadership);
        while (true)
        {
            foreach (var moved in store.Current.GetMembers().Select(health.FindMoved).OfType<ManagerMember>())
                await RecordMoveAsync(moved, leadership);
            var state = store.Current;
            if (state.GetAll<ManagerMember>().All(member => member.Phase == ManagerPhase.Active))
                await store.TryWaitForChangeAsync(state.Revision, MoveInterval, Time, leadership);
            else
                await AdvanceAsync(leadership);
            await Task.Delay(PollInterval, Time, leadership);
        }
    }

    // etcd comes first, because the stored address says that the move is done.
    private async Task RecordMoveAsync(ManagerMember moved, CancellationToken ct)
    {
        try
        {
            if (
                local.Etcd is { } etcd
                && (await etcd.ListPeersAsync(ct)).Find(peer => peer.BelongsTo(moved)) is { } own
                && own.PeerUrl != moved.PeerUrl
            )
                await etcd.UpdatePeerUrlAsync(own.Id, moved.PeerUrl!, ct);
        }
        catch (EtcdRequestException)
        {
            // Another member may still have the address on record. The manager's condition stays meanwhile.
            return;
        }

        await store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindMember(moved.NodeId) is not { } member || member.Id != moved.Id)
                    return;
                tx.Put(member with { Address = moved.Address, PeerUrl = moved.PeerUrl });
                tx.AddEvent(
                    new ClusterEvent(
                        Time.GetUtcNow(),
                        ManagerEventType.Moved,
                        $"Manager {tx.State.Find(moved.NodeId)?.Name} has moved to {moved.Address}."
                    )
                    {
                        NodeId = moved.NodeId,
                    }
                );
            },
            ct
        );
    }

    private async Task AdvanceAsync(CancellationToken ct)
    {
        var peers = local.Etcd is null
            ? MembershipDecision.InferPeers(store.Current.GetMembers(), server.NodeId(), IsReachable)
            : await local.Etcd.ListPeersAsync(ct);
        await store.UpdateAsync(
            tx => MembershipDecision.RecordProgress(tx, peers, DescribeTimeout, Time.GetUtcNow()),
            ct
        );
        if (
            local.Etcd is not { } etcd
            || MembershipDecision.FindNextStep(store.Current.GetMembers(), peers, server.NodeId(), IsReachable)
                is not { } step
        )
            return;

        if (step is { Action: MembershipAction.Promote, Member: { } learner } && !await CheckPeerPortAsync(learner, ct))
            return;

        // Changes of members cannot compare the term, and a former leader would remove those that it does not know.
        if (!await local.Quorum.ConfirmLeadershipAsync())
            return;
        string? problem = null;
        try
        {
            await RunAsync(etcd, step, ct);
            Failpoint.Hit("managers.after-step");
        }
        catch (EtcdRequestException ex)
        {
            // Usually for a few seconds: etcd waits until its members have been connected, or have caught up.
            problem = ex.Message;
        }

        await store.UpdateAsync(
            tx =>
            {
                if (step.Member is { } member && tx.State.FindMember(member.NodeId) == member)
                    tx.Put(member with { Problem = problem });
            },
            ct
        );
    }

    // A manager must not be able to lead before the nodes can find it: those that they know may fail at any moment.
    private bool IsReachable(NodeId node) =>
        health.IsReachable(node) && FindUnawareNode(store.Current.FindMember(node)) is null;

    private Node? FindUnawareNode(ManagerMember? member) =>
        member is { Phase: ManagerPhase.Joining, Address: { } address } ? workers.FindUnawareNode(address) : null;

    private string DescribeTimeout(ManagerMember member)
    {
        if (member.PeerUrl is null)
            return "Its worker did not respond. Check that it runs the same version of Gantry as the leader.";
        if (FindUnawareNode(member) is { } unaware)
            return $"Node {unaware.Name} did not receive the address of the new manager. Check the log of {unaware.Name}, and try again.";
        var problem = member.Problem ?? health.FindPing(member.NodeId)?.Etcd.Problem;
        return $"It did not get a copy of the state in time. Check that all managers can reach each other's peer port, such as {member.PeerUrl}. {problem}".Trim();
    }

    // A learner behind NAT catches up over connections that it opens itself, but would fail as a voter.
    /// <returns>False if the promotion has failed, which makes room for the next learner.</returns>
    private async Task<bool> CheckPeerPortAsync(ManagerMember learner, CancellationToken ct)
    {
        if (await local.Quorum.CanConnectAsync(new Uri(learner.PeerUrl!), ct))
            return true;
        var problem =
            $"The leader cannot connect to it at {learner.PeerUrl}. Managers must reach each other's peer port.";
        await store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindMember(learner.NodeId) == learner)
                    MembershipDecision.Fail(tx, learner, problem, Time.GetUtcNow());
            },
            ct
        );
        return false;
    }

    private static Task RunAsync(EtcdAdminClient etcd, MembershipStep step, CancellationToken ct) =>
        step switch
        {
            { Action: MembershipAction.AddLearner, Member.PeerUrl: { } url } => etcd.AddLearnerAsync(url, ct),
            { Action: MembershipAction.Promote } => etcd.PromoteAsync(step.PeerId, ct),
            _ => etcd.RemoveAsync(step.PeerId, ct),
        };
}
