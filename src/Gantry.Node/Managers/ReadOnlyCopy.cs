using Gantry.Manager.Features.Managers;
using Gantry.Manager.State;
using Gantry.Manager.State.Etcd;
using Gantry.Model.Ids;
using Gantry.Nodes.Replication;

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
            GetEtcdStatus = () => etcd.Status,
        };
        return new ReadOnlyCopy(new ManagerTerm(node, host, store, id, local));
    }

    public async ValueTask DisposeAsync()
    {
        await term.DisposeAsync();
        await term.Store.DisposeAsync();
    }
}
