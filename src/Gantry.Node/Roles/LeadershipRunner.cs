using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Events;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Replication;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Roles;

/// <summary>Stands for election, leads the terms that it wins, and hands over before it stops.</summary>
internal sealed partial class LeadershipRunner(NodeContext node, ManagerHost host, ManagerReplica replica)
{
    private static readonly TimeSpan HandOverInterval = TimeSpan.FromMinutes(10);

    private readonly IManagerEtcd _etcd = replica.Etcd;
    private readonly ILogger _log = node.Logs.CreateLogger<LeadershipRunner>();
    private long? _handedOverAt;

    /// <summary>Returns when the store has moved back to SQLite.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        var self = new ElectedLeader(replica.NodeId, node.Settings.ManagerAddress);
        while (EtcdStoreMarker.Read(node.DataDirectory) is not null)
        {
            try
            {
                ct.ThrowIfCancellationRequested();
                await LeadAsync(
                    await new LeaderCampaign(_etcd, replica.Tracker, self, node.Time).WaitUntilElectedAsync(ct),
                    ct
                );
            }
            catch (Exception ex) when (!ct.IsCancellationRequested)
            {
                // Loop boundary. The delay lets a manager that does not have this problem take over.
                LogFailed(ex.Message, ex is StoreOpenException or StoreUnavailableException ? null : ex);
                await Task.Delay(6 * _etcd.ElectionTimeout, node.Time, ct);
            }
        }
    }

    private async Task LeadAsync(ElectionState ended, CancellationToken ct)
    {
        var number = ended.Term + 1;
        var failed =
            ended.Term == replica.Tracker.Term && ended.Leader?.Node != replica.NodeId ? ended.Leader?.Node : null;
        await using var monitor = new LeadershipMonitor(_etcd, number, node.Time);
        await using var store = await node.StoreOpener.OpenAsync(
            new EtcdBackend(_etcd.Settings with { Term = number }, node.Time),
            ct
        );
        replica.Tracker.BeginLeading(number);
        try
        {
            replica.Keys.Attach(store);
            host.Authority.Reload();
            var local = new LocalManager
            {
                Term = number,
                Etcd = _etcd.Admin,
                Group = _etcd.Membership.Group,
                Quorum = new EtcdQuorum(_etcd, monitor, node),
            };
            await using var term = new ManagerTerm(node, host, store, replica.NodeId, local);

            // Other nodes get a grace period to find this leader. The one that has failed is already known to be silent.
            if (failed is { } silent && store.Current.Find(silent) is { State: NodeState.Ready })
                term.GetService<NodeHeartbeatTracker>().RecordHeartbeat(silent);
            await term.StartAsync(ct);
            LogElected(number);
            await RunTermAsync(term, number, monitor, ct);
        }
        finally
        {
            replica.Tracker.EndLeading();
            host.Keys.ReplicatedWrite = null;
        }
    }

    private async Task RunTermAsync(ManagerTerm term, long number, LeadershipMonitor monitor, CancellationToken ct)
    {
        var (store, health) = (term.Store, term.GetService<ManagerHealthTracker>());
        var message = $"Manager {replica.Client.Credentials.Name} is now the leader.";
        await store.UpdateAsync(
            tx =>
                tx.AddEvent(
                    new ClusterEvent(node.Time.GetUtcNow(), ManagerEventType.Elected, message)
                    {
                        NodeId = replica.NodeId,
                    }
                ),
            ct
        );

        var lost = Task.WhenAny(monitor.Lost, store.Lost);
        while (!lost.IsCompleted && !ct.IsCancellationRequested && !ShouldResign(store.Current, health, number))
        {
            monitor.AnswersChallenges = !health.IsLeaderUnreachable(store.Current);
            await Task.WhenAny(lost, Task.Delay(_etcd.ElectionTimeout / 5, node.Time, ct));
        }

        // A handover needs etcd, which a full disk may have stopped.
        if (lost.IsCompleted || (!ct.IsCancellationRequested && !await monitor.ConfirmAsync()))
        {
            replica.Tracker.EndLeading();
            LogDeposed(await await lost);
            return;
        }

        var successor = health.ListSuccessors(store.Current).FirstOrDefault();
        var ping = successor is null ? null : health.FindPing(successor.NodeId);
        await term.DisposeAsync();
        if (successor is { Address: { } address } && ping is not null)
            await HandOverAsync(number, new ElectedLeader(successor.NodeId, address), ping.Etcd.Id);
        else if (!ct.IsCancellationRequested && ShouldReturnToSqlite(store.Current))
            await new StoreMigration(node, host, replica.NodeId).MoveToSqliteAsync(store, ct);
    }

    private bool ShouldReturnToSqlite(Snapshot state) =>
        state.GetMembers().Count == 1 && !_etcd.Membership.Group.HasExternalEtcd;

    private bool ShouldResign(Snapshot state, ManagerHealthTracker health, long term) =>
        ShouldReturnToSqlite(state)
        || (
            health.ListSuccessors(state) is [var successor, ..]
            && (
                successor.SuccessorOfTerm == term
                || state.FindMember(replica.NodeId)?.Phase == ManagerPhase.Leaving
                || ShouldMakeWay(health, successor)
            )
        );

    // A successor that cannot lead must not be tried again in each term.
    private bool ShouldMakeWay(ManagerHealthTracker health, ManagerMember successor) =>
        !(_handedOverAt is { } last && node.Time.GetElapsedTime(last) < HandOverInterval)
        && health.IsDiskFull(replica.NodeId)
        && health.FindDiskShare(successor.NodeId) < 1;

    private async Task HandOverAsync(long term, ElectedLeader successor, ulong etcdMember)
    {
        _handedOverAt = node.Time.GetTimestamp();
        LogHandingOver(successor.Address);
        using var timeout = new CancellationTokenSource(6 * _etcd.ElectionTimeout, node.Time);
        await _etcd.Election.TryBeginNextTermAsync(term, successor, timeout.Token);
        if (_etcd.Admin is { } admin && await _etcd.IsLeaderAsync(timeout.Token))
            await admin.MoveLeaderAsync(etcdMember, timeout.Token);
    }

    [LoggerMessage(LogLevel.Information, "This manager is now the leader (term {Term})")]
    private partial void LogElected(long term);

    [LoggerMessage(LogLevel.Warning, "This manager is no longer the leader: {Reason}")]
    private partial void LogDeposed(string reason);

    [LoggerMessage(LogLevel.Information, "Handing the leadership over to {Address}")]
    private partial void LogHandingOver(string address);

    [LoggerMessage(LogLevel.Error, "This manager could not lead, and stands back for a moment: {Reason}")]
    private partial void LogFailed(string reason, Exception? failure);

    private sealed class EtcdQuorum(IManagerEtcd etcd, LeadershipMonitor monitor, NodeContext node) : IManagerQuorum
    {
        public EtcdMemberStatus EtcdStatus => etcd.Status;

        public Task<bool> ConfirmLeadershipAsync() => monitor.ConfirmAsync();

        public Task<bool> CanConnectAsync(Uri peer, CancellationToken ct) =>
            node.Platform.Etcd.CanConnectAsync(peer, ct);
    }
}
