using System.Collections.Concurrent;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Migrations;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>Knows from their pings which managers are reachable. Kept in memory, for one term.</summary>
internal sealed class ManagerHealthTracker(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    LocalManager local,
    IManagerMachine machine
)
{
    private const int SilentElectionTimeouts = 4;

    /// <summary>Also limits how often managers that cannot reach each other's API take turns as the leader.</summary>
    private const int UnreachableSilences = 5;

    /// <summary>About ten election timeouts.</summary>
    private const int MaxPingsWithoutProgress = 30;

    private readonly ConcurrentDictionary<NodeId, (long AppliedIndex, int Pings)> _stalls = new();
    private readonly ConcurrentDictionary<NodeId, (ManagerPing Ping, long At)> _pings = new();
    private readonly ConcurrentDictionary<NodeId, DateTimeOffset> _problemSince = new();
    private readonly long _startedAt = time.GetTimestamp();

    /// <inheritdoc cref="LocalManager.HasExternalEtcd"/>
    public bool HasExternalEtcd => local.HasExternalEtcd;

    /// <summary>When this manager began to lead.</summary>
    public DateTimeOffset StartedAt { get; } = time.GetUtcNow();

    private TimeSpan MaxSilence => SilentElectionTimeouts * (local.Group?.ElectionTimeout ?? TimeSpan.Zero);

    /// <summary>Ignores the ping of a machine with a copy of the manager's data directory, which would look like a move.</summary>
    public void Record(ManagerMember member, ManagerPing ping)
    {
        if (IsFromClone(member, ping))
            return;
        if (TrackStall(member.NodeId, ping.Etcd) > MaxPingsWithoutProgress)
            ping = ping with
            {
                Etcd = new(Problem: "Its database has stopped saving changes. Check its disk, and its peer port."),
            };
        _pings[member.NodeId] = (ping, time.GetTimestamp());
        TrackProblem(member.NodeId, FindProblem(member, ping));
        if (server.NodeId() is { } self)
            TrackProblem(self, local.Quorum.EtcdStatus.Problem);
    }

    /// <returns>Null if the manager has not been in contact lately.</returns>
    public ManagerPing? FindPing(NodeId node)
    {
        if (node == server.NodeId())
            return new ManagerPing("", server.Version, local.Quorum.EtcdStatus)
            {
                Address = local.Address,
                PeerUrl = local.PeerUrl,
                DataVersion = DataFormat.Current.Version,
                IsOnTrial = local.IsOnTrial,
            };
        return _pings.TryGetValue(node, out var last) && time.GetElapsedTime(last.At) < MaxSilence ? last.Ping : null;
    }

    /// <inheritdoc cref="ManagerPing.DiskShare"/>
    public double? FindDiskShare(NodeId node) =>
        node == server.NodeId() ? machine.GetDiskShare() : FindPing(node)?.DiskShare;

    /// <inheritdoc cref="IManagerMachine.FindOtherOptions"/>
    public List<string> FindOtherOptions(NodeId node) =>
        FindPing(node)?.Options is { } own ? machine.FindOtherOptions(node, own) : [];

    /// <summary>Whether the disk of the manager's data directory has no blocks or inodes left.</summary>
    public bool IsDiskFull(NodeId node) => FindDiskShare(node) >= 1;

    /// <summary>Whether no follower and no worker has reached this leader for a while, as when a firewall closes its API.</summary>
    public bool IsLeaderUnreachable(Snapshot state) =>
        time.GetElapsedTime(_pings.Select(last => last.Value.At).Append(_startedAt).Max())
            > UnreachableSilences * MaxSilence
        && !state.Nodes.Any(node =>
            node.Id != server.NodeId() && node.State is NodeState.Ready or NodeState.EngineDown
        );

    /// <returns>When its problem was first seen in this term, or when it fell silent; null if it is healthy.</returns>
    public DateTimeOffset? FindUnhealthySince(NodeId node) =>
        _problemSince.TryGetValue(node, out var since) ? since
        : FindPing(node) is not null ? null
        : _pings.TryGetValue(node, out var last) ? StartedAt + time.GetElapsedTime(_startedAt, last.At)
        : StartedAt;

    /// <summary>Whether the manager is in contact, and its etcd member responds.</summary>
    public bool IsReachable(NodeId node) => node == server.NodeId() || FindPing(node) is { Etcd.Id: not 0 };

    /// <summary>At the start of a term, gives the followers time to find this leader.</summary>
    public async Task WaitForFollowersAsync(CancellationToken ct)
    {
        while (
            time.GetElapsedTime(_startedAt) < MaxSilence
            && store.Current.GetMembers().Any(m => m.Phase == ManagerPhase.Active && !IsReachable(m.NodeId))
        )
            await Task.Delay(MaxSilence / 100, time, ct);
    }

    /// <summary>Waits until each follower has pinged again or counts as unreachable. One that has just failed still counts as reachable.</summary>
    public async Task ConfirmFollowersAsync(CancellationToken ct)
    {
        var start = time.GetTimestamp();
        await WaitForFollowersAsync(ct);
        while (_pings.Values.Any(last => last.At <= start && time.GetElapsedTime(last.At) < MaxSilence))
            await Task.Delay(MaxSilence / 100, time, ct);
    }

    /// <summary>Returns the followers that can take over, the one that a user has chosen first, and those with a full disk last.</summary>
    public List<ManagerMember> ListSuccessors(Snapshot state) =>
        [
            .. state
                .GetMembers()
                .Where(m => m.Phase == ManagerPhase.Active && m.NodeId != server.NodeId() && IsReachable(m.NodeId))
                .OrderByDescending(m => m.SuccessorOfTerm == local.Term)
                .ThenBy(m => IsDiskFull(m.NodeId)),
        ];

    public List<ManagerItem> ListManagers(Snapshot state) =>
        [
            .. (
                from node in state.Nodes
                let member = state.FindByName<ManagerMember>($"{node.Id}")
                where member is not null || node.Id == server.NodeId()
                select ToItem(node, member)
            ).OrderBy(item => item.Node, StringComparer.Ordinal),
        ];

    /// <returns>The member with the addresses that it reports, if they differ from the stored ones; otherwise null.</returns>
    public ManagerMember? FindMoved(ManagerMember member) =>
        // A machine that starts before its network detects a loopback address.
        member.Phase == ManagerPhase.Active
        && FindPing(member.NodeId) is { Address: { } address, PeerUrl: { } url }
        && (address, url) != (member.Address, member.PeerUrl)
        && (!new Uri(url).IsLoopback || new Uri(member.PeerUrl ?? url).IsLoopback)
            ? member with
            {
                Address = address,
                PeerUrl = url,
            }
            : null;

    // etcd answers a request for its status also while its disk hangs.
    /// <returns>In how many pings in a row the member was behind the leader, and had made no progress.</returns>
    private int TrackStall(NodeId node, EtcdMemberStatus etcd)
    {
        var (index, pings) = _stalls.GetValueOrDefault(node);
        var isBehind =
            !local.HasExternalEtcd && etcd.Id != 0 && etcd.AppliedIndex < local.Quorum.EtcdStatus.AppliedIndex;
        pings = isBehind && etcd.AppliedIndex == index ? pings + 1 : 0;
        _stalls[node] = (etcd.AppliedIndex, pings);
        return pings;
    }

    private void TrackProblem(NodeId node, string? problem)
    {
        if (problem is null)
            _problemSince.TryRemove(node, out _);
        else
            _problemSince.TryAdd(node, time.GetUtcNow());
    }

    private bool IsFromClone(ManagerMember member, ManagerPing ping) =>
        member.Phase == ManagerPhase.Active
        && ping.Address is { } address
        && address != member.Address
        && (
            FindPing(member.NodeId)?.Address == member.Address
            || store
                .Current.Find(member.NodeId)
                ?.Clones?.Any(clone => clone.Addresses.Contains(new Uri(address).IdnHost))
                is true
        );

    private string? FindProblem(ManagerMember? member, ManagerPing? ping) =>
        member is not null && FindMoved(member) is { } moved
            ? $"It has moved to {moved.PeerUrl}, but the other managers still look for it at {member.PeerUrl}."
            : member?.Problem ?? ping?.Etcd.Problem ?? FindBinaryProblem(ping);

    private string? FindBinaryProblem(ManagerPing? ping) =>
        ping?.DataVersion < store.Current.DataVersion
            ? "Its Gantry is too old to read the store, so it cannot lead. Upgrade it."
            : null;

    private ManagerItem ToItem(Node node, ManagerMember? member)
    {
        var ping = FindPing(node.Id);
        var etcd = ping is { Etcd.Id: not 0 } ? ping.Etcd : null;
        var role = member switch
        {
            _ when node.Id == server.NodeId() && !local.IsReadOnly => ManagerItem.Leader,
            { Phase: ManagerPhase.Joining } => ManagerItem.Joining,
            { Phase: ManagerPhase.Leaving } => ManagerItem.Leaving,
            { Phase: ManagerPhase.Failed } => ManagerItem.Failed,
            _ => ManagerItem.Follower,
        };
        return new ManagerItem(
            node.Name,
            role,
            IsReachable(node.Id),
            ping?.Version,
            etcd is null || local.IsReadOnly
                ? null
                : Math.Max(0, local.Quorum.EtcdStatus.AppliedIndex - etcd.AppliedIndex),
            local.HasExternalEtcd ? null : etcd?.DatabaseBytes,
            FindProblem(member, ping)
        );
    }
}
