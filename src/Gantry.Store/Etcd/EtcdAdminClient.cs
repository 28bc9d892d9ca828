using Etcdserverpb;
using ClusterClient = Etcdserverpb.Cluster.ClusterClient;
using MaintenanceClient = Etcdserverpb.Maintenance.MaintenanceClient;

namespace Gantry.Store.Etcd;

/// <summary>Changes the members of etcd, and maintains the one that it is connected to.</summary>
/// <remarks>All methods throw <see cref="EtcdRequestException"/> when etcd refuses or does not respond.</remarks>
internal sealed class EtcdAdminClient(EtcdConnection connection)
{
    /// <summary>Needs no quorum.</summary>
    public Task<StatusResponse> GetStatusAsync(CancellationToken ct) =>
        connection.CallAsync(
            (invoker, options) => new MaintenanceClient(invoker).StatusAsync(new StatusRequest(), options),
            ct
        );

    public async Task<List<EtcdPeer>> ListPeersAsync(CancellationToken ct)
    {
        var request = new MemberListRequest { Linearizable = true };
        var list = await connection.CallAsync(
            (invoker, options) => new ClusterClient(invoker).MemberListAsync(request, options),
            ct
        );
        return [.. list.Members.Select(m => new EtcdPeer(m.ID, m.Name, m.PeerURLs[0], m.IsLearner))];
    }

    /// <summary>Adds a member without a vote: a voter that never starts would cost a cluster of one its quorum.</summary>
    public Task AddLearnerAsync(string peerUrl, CancellationToken ct)
    {
        var request = new MemberAddRequest { PeerURLs = { peerUrl }, IsLearner = true };
        return connection.CallAsync(
            (invoker, options) => new ClusterClient(invoker).MemberAddAsync(request, options),
            ct
        );
    }

    /// <summary>Gives a learner its vote. etcd refuses until it has caught up.</summary>
    public Task PromoteAsync(ulong id, CancellationToken ct) =>
        connection.CallAsync(
            (invoker, options) => new ClusterClient(invoker).MemberPromoteAsync(new() { ID = id }, options),
            ct
        );

    public Task UpdatePeerUrlAsync(ulong id, string peerUrl, CancellationToken ct) =>
        connection.CallAsync(
            (invoker, options) =>
                new ClusterClient(invoker).MemberUpdateAsync(new() { ID = id, PeerURLs = { peerUrl } }, options),
            ct
        );

    public Task RemoveAsync(ulong id, CancellationToken ct) =>
        connection.CallAsync(
            (invoker, options) => new ClusterClient(invoker).MemberRemoveAsync(new() { ID = id }, options),
            ct
        );

    /// <summary>Hands over etcd's leadership. Only the member that has it accepts this.</summary>
    public Task MoveLeaderAsync(ulong id, CancellationToken ct) =>
        connection.CallAsync(
            (invoker, options) => new MaintenanceClient(invoker).MoveLeaderAsync(new() { TargetID = id }, options),
            ct
        );

    /// <summary>Deletes old versions of all keys, and shrinks this member's file. It serves nothing meanwhile.</summary>
    public async Task ReclaimSpaceAsync(long revision, CancellationToken ct)
    {
        try
        {
            var request = new CompactionRequest { Revision = revision, Physical = true };
            await connection.CallAsync(
                (invoker, _) => new KV.KVClient(invoker).CompactAsync(request, cancellationToken: ct),
                ct
            );
        }
        catch (EtcdRequestException ex) when (ex.IsRefused)
        {
            // Another manager has compacted this far already.
        }

        await connection.CallAsync(
            (invoker, _) => new MaintenanceClient(invoker).DefragmentAsync(new(), cancellationToken: ct),
            ct
        );
    }

    /// <summary>Lets etcd accept writes again. A member that is still full raises its alarm anew.</summary>
    public async Task DisarmSpaceAlarmsAsync(CancellationToken ct)
    {
        foreach (var alarm in (await SendAsync(new AlarmRequest { Alarm = AlarmType.Nospace })).Alarms)
            await SendAsync(
                new AlarmRequest
                {
                    Action = AlarmRequest.Types.AlarmAction.Deactivate,
                    MemberID = alarm.MemberID,
                    Alarm = AlarmType.Nospace,
                }
            );

        Task<AlarmResponse> SendAsync(AlarmRequest request) =>
            connection.CallAsync((invoker, options) => new MaintenanceClient(invoker).AlarmAsync(request, options), ct);
    }
}
