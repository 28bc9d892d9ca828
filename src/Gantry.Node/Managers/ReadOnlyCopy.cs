using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Nodes.Replication;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Managers;

/// <summary>The control API on the state that one etcd member has, which may be outdated. It runs no loops.</summary>
internal sealed class ReadOnlyCopy(ManagerTerm term) : IAsyncDisposable
{
    public ManagerTerm Term => term;

    /// <exception cref="StoreUnavailableException">The member does not respond.</exception>
    /// <exception cref="StoreOpenException">It has no complete store.</exception>
    public static async Task<ReadOnlyCopy> OpenAsync(
        NodeContext node,
        ManagerHost host,
        IManagerEtcd etcd,
        KeyReplicator keys,
        NodeId id,
        TimeSpan leaderSilence,
        CancellationToken ct
    )
    {
        var store = await node.StoreOpener.OpenAsync(
            new EtcdBackend(etcd.Settings with { IsReadOnly = true }, node.Time),
            ct
        );
        if (store.Current.FindSharedKeys() is { } shared && keys.Apply(shared))
            host.Authority.Reload();
        var local = new LocalManager
        {
            LeaderLostAt = node.Time.GetUtcNow() - leaderSilence,
            Group = etcd.Membership.Group,
            Quorum = new NoQuorum(() => etcd.Status),
        };
        return new ReadOnlyCopy(new ManagerTerm(node, host, store, id, local));
    }

    /// <summary>Workers report only to a leader, so the copy must not show their last reports as current.</summary>
    public void SuspectNodes() =>
        term.Store.Overlay(tx =>
        {
            foreach (var node in tx.State.Nodes.Where(node => node is { State: NodeState.Ready, HasNoWorker: false }))
                tx.Put(
                    node with
                    {
                        State = NodeState.Suspected,
                        StateSince = term.GetService<LocalManager>().LeaderLostAt,
                        Problem = "its state is unknown, because this manager has no leader",
                    }
                );
        });

    public async ValueTask DisposeAsync()
    {
        await term.DisposeAsync();
        await term.Store.DisposeAsync();
    }
}
