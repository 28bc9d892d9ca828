using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Nodes.Storage;
using Gantry.Store;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>
/// The etcd of <c>--etcd-endpoints</c>, shared by several managers. Unlike a member of its own, it stays open to a manager
/// that was demoted or replaced by a restore, and its data can be erased or set back. So the manager checks the store.
/// </summary>
internal sealed class ExternalEtcd : IManagerEtcd
{
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(500);

    private readonly EtcdSettings _settings;
    private readonly ManagerFolder _folder;
    private readonly EtcdStoreMarker _marker;
    private readonly NodeId _node;
    private readonly EncryptionKeyStore _keys;
    private readonly TimeProvider _time;
    private readonly EtcdConnection _connection;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _watching;
    private volatile EtcdMemberStatus _status = new();
    private long _newestRevision;

    public ExternalEtcd(
        EtcdSettings settings,
        ManagerFolder folder,
        EtcdStoreMarker marker,
        NodeId node,
        EncryptionKeyStore keys,
        TimeProvider time
    )
    {
        (_settings, _folder, _marker, _node, _keys, _time) = (settings, folder, marker, node, keys, time);
        (Membership, _newestRevision) = (folder.ReadMembership(), folder.ReadNewestRevision(marker.Epoch));
        var quick = settings with
        {
            Timeout = EtcdSupervisor.ElectionTimeoutsPerRequest * Membership.Group.ElectionTimeout,
        };
        _connection = new EtcdConnection(quick, time);
        Election = new EtcdElection(_connection, settings);
        _watching = WatchAsync(quick with { IsReadOnly = true }, _stopping.Token);
    }

    // A new term must not wait for an endpoint that has failed together with the last leader.
    public EtcdSettings Settings => _settings with { Endpoints = _connection.ListEndpointsFromCurrent() };

    public EtcdElection Election { get; }

    public EtcdAdminClient? Admin => null;

    public ManagerMembership Membership { get; }

    public EtcdMemberStatus Status => _status;

    /// <returns>Why a node of this cluster cannot become a manager with these settings; null if it can.</returns>
    public static async Task<string?> FindProblemAsync(
        EtcdSettings settings,
        string clusterId,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var connection = new EtcdConnection(settings, time);
        var fence = new EtcdFence(connection, settings);
        try
        {
            await fence.LoadAsync(ct);
            return fence.Head.BelongsTo(clusterId)
                ? null
                : $"The store of this cluster is not in {settings}. Give the node the --etcd-endpoints and --etcd-prefix of the leader.";
        }
        catch (Exception ex) when (ex is EtcdRequestException or StoreOpenException)
        {
            return ex.Message;
        }
    }

    public Task<bool> IsLeaderAsync(CancellationToken ct) => Task.FromResult(false);

    public async Task EnsureCanLeadAsync(CancellationToken ct)
    {
        var known = Math.Max(Interlocked.Read(ref _newestRevision), EventSealSigner.Open(_keys).Newest?.Revision ?? 0);
        await using var backend = new EtcdBackend(Settings, _time);
        var member = await backend.FindByNameAsync<ManagerMember>($"{_node}", ct);
        ThrowIfForeign(backend.Head);
        if (backend.Head.Revision < known)
            throw new StoreOpenException(_settings.DescribeLostChanges());
        if (member?.Id != Membership.MemberId || member.Phase == ManagerPhase.Failed)
            throw new StoreOpenException("This node was demoted. It becomes a worker when it reaches the leader.");
    }

    public Task<string> ReadMetricsAsync(CancellationToken ct) => Task.FromResult("");

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connection.Dispose();
        _stopping.Dispose();
    }

    private void ThrowIfForeign(EtcdHead head)
    {
        if (!head.BelongsTo(_marker.ClusterId) || head.Epoch != _marker.Epoch)
            throw new StoreOpenException(_settings.DescribeForeignStore());
    }

    // On disk, or a restart would make this manager lead an etcd that was set back to a snapshot.
    private void RememberRevision(EtcdHead head)
    {
        if (head.Revision <= _newestRevision)
            return;
        Interlocked.Exchange(ref _newestRevision, head.Revision);
        _folder.SaveNewestRevision(new ClusterRevision(head.Epoch, head.Revision));
    }

    private async Task WatchAsync(EtcdSettings readOnly, CancellationToken ct)
    {
        using var connection = new EtcdConnection(readOnly, _time);
        while (true)
        {
            try
            {
                var fence = new EtcdFence(connection, readOnly);
                await fence.LoadAsync(ct);
                ThrowIfForeign(fence.Head);
                RememberRevision(fence.Head);
                _status = new EtcdMemberStatus(EtcdMemberStatus.ExternalId, AppliedIndex: fence.Head.Revision);
            }
            catch (Exception ex) when (ex is EtcdRequestException or StoreOpenException or IOException)
            {
                _status = new EtcdMemberStatus(Problem: ex.Message);
            }

            await Task.Delay(StatusInterval, _time, ct);
        }
    }
}
