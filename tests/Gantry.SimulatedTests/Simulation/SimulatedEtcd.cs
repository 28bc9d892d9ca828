using System.Globalization;
using Etcdserverpb;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Storage;
using Google.Protobuf;
using Grpc.Core;
using Mvccpb;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>
/// All etcd members of a <see cref="TestCluster"/>. It keeps Raft's promises without its messages: a leader needs a
/// majority of the voters, and a change reaches at once all members that the leader reaches.
/// </summary>
internal sealed class SimulatedEtcd(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly List<RunningMember> _running = [];

    /// <summary>The address of a machine whose member answers, but saves nothing.</summary>
    public string? HangingDisk { get; set; }

    /// <summary>The address of a machine whose member reaches the others, but cannot be connected to.</summary>
    public string? BehindNat { get; set; }

    /// <summary>A member's file holds an index into this list, so a copy of its folder is a copy of its state.</summary>
    private readonly List<EtcdState> _saved = [];
    private ulong _lastId;

    /// <summary>Runs a member until it is cancelled.</summary>
    public async Task RunAsync(EtcdLaunch launch, SimulatedTransport host, CancellationToken ct)
    {
        var member = new RunningMember(launch, host) { HeardAt = time.GetTimestamp() };
        lock (_lock)
        {
            Load(member);
            _running.Add(member);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            _running.Remove(member);
    }

    /// <summary>Answers a request of etcd's gRPC API to the member in this folder.</summary>
    /// <exception cref="RpcException">The member is down, has no quorum, or refuses.</exception>
    public object Serve(ManagerFolder folder, object request)
    {
        lock (_lock)
        {
            RunElections();
            if (
                _running.Find(m => m.Launch.Folder.FullPath == folder.FullPath)
                is not { HasHadQuorum: true, State: { } state } member
            )
                throw new RpcException(new Status(StatusCode.Unavailable, "connection refused"));
            var leader = FindLeader(member);
            return request switch
            {
                StatusRequest => new StatusResponse
                {
                    Header = new() { MemberId = member.Id, Revision = state.Revision },
                    Leader = leader?.Id ?? 0,
                    RaftAppliedIndex = (ulong)state.Index,
                },
                RangeRequest { Serializable: true } range => state.Read(range),
                _ when leader is null => throw new RpcException(
                    new Status(StatusCode.Unavailable, "etcdserver: no leader")
                ),
                MoveLeaderRequest move => MoveLeader(member, move.TargetID),
                _ => ServeWithQuorum(leader, state, request),
            };
        }
    }

    /// <summary>Returns all keys of the member in this folder, which need not run.</summary>
    public IReadOnlyList<KeyValue> ListKeys(ManagerFolder folder)
    {
        var everything = new RangeRequest { RangeEnd = ByteString.CopyFrom(byte.MaxValue) };
        lock (_lock)
            return FindState(folder)!.Read(everything).Kvs;
    }

    /// <summary>Makes the managers in these folders the members of a new etcd with these keys. None of them may run.</summary>
    public void Import(IReadOnlyList<ManagerFolder> folders, IEnumerable<PutRequest> keys)
    {
        var members =
            from folder in folders
            let membership = folder.ReadMembership()
            select new Member
            {
                ID = ++_lastId,
                Name = membership.MemberId,
                PeerURLs = { membership.PeerUrl },
            };
        var puts = new TxnRequest { Success = { keys.Select(put => new RequestOp { RequestPut = put }) } };
        var state = new EtcdState("imported", [.. members]).Apply(puts).Next;
        foreach (var folder in folders)
            WriteState(folder, state);
    }

    private static string GetStatePath(ManagerFolder folder) => folder.GetPath($"{ManagerFolder.EtcdDataName}/state");

    private static RpcException CreateRefusal(string reason) =>
        new(new Status(StatusCode.FailedPrecondition, $"etcdserver: {reason}"));

    private object ServeWithQuorum(RunningMember leader, EtcdState state, object request)
    {
        var (next, response) = request switch
        {
            RangeRequest range => (state, (object)state.Read(range)),
            TxnRequest transaction => state.Apply(transaction),
            DeleteRangeRequest range => (
                state.Apply(new() { Success = { new RequestOp { RequestDeleteRange = range } } }).Next,
                new DeleteRangeResponse()
            ),
            MemberListRequest => (state, new MemberListResponse { Members = { state.Members } }),
            MemberAddRequest add => (AddLearner(state, add.PeerURLs[0]), new MemberAddResponse()),
            MemberPromoteRequest promote => (Promote(leader, state, promote.ID), new MemberPromoteResponse()),
            MemberUpdateRequest update => (Move(state, update), new MemberUpdateResponse()),
            MemberRemoveRequest remove => (
                state with
                {
                    Members = state.Members.RemoveAll(m => m.ID == remove.ID),
                },
                new MemberRemoveResponse()
            ),
            _ => throw new NotSupportedException($"The simulated etcd does not serve a {request.GetType().Name}."),
        };
        if (!ReferenceEquals(next, state))
            Commit(leader, next);
        return response;
    }

    private static EtcdState Move(EtcdState state, MemberUpdateRequest update) =>
        state with
        {
            Members = state.Members.ConvertAll(m =>
                m.ID == update.ID ? new Member(m) { PeerURLs = { [0] = update.PeerURLs[0] } } : m
            ),
        };

    private EtcdState AddLearner(EtcdState state, string url) =>
        state.Members.Exists(m => m.IsLearner)
            ? throw CreateRefusal("too many learner members in cluster")
            : state with
            {
                Members = state.Members.Add(
                    new Member
                    {
                        ID = ++_lastId,
                        PeerURLs = { url },
                        IsLearner = true,
                    }
                ),
            };

    private EtcdState Promote(RunningMember leader, EtcdState state, ulong id) =>
        ListReachable(leader).Find(m => m.Id == id)?.Entry is { } learner
            ? state with
            {
                Members = state.Members.Replace(learner, new Member(learner) { IsLearner = false }),
            }
            : throw CreateRefusal("can only promote a learner member which is in sync with leader");

    private MoveLeaderResponse MoveLeader(RunningMember from, ulong id)
    {
        if (!from.IsLeader || ListReachable(from).Find(m => m.Id == id && HasMajority(m)) is not { } to)
            throw CreateRefusal("bad leader transferee");
        (from.IsLeader, to.IsLeader) = (false, true);
        return new MoveLeaderResponse();
    }

    private void Load(RunningMember member)
    {
        var launch = member.Launch;
        member.State = FindState(launch.Folder);
        if (!launch.IsIsolated && !(launch.IsFounder && member.State is null))
            return;
        var self = new Member
        {
            ID = ++_lastId,
            Name = member.Name,
            PeerURLs = { launch.Membership.PeerUrl },
        };
        Save(member, (member.State ?? new EtcdState("", [])) with { ClusterId = $"{self.ID}", Members = [self] });
    }

    // Nothing happens between requests, so each request first catches up with the links and the clock.
    private void RunElections()
    {
        foreach (var leader in _running.Where(m => m.IsLeader))
            leader.IsLeader = HasMajority(leader);
        foreach (var member in _running)
        {
            member.IsLeader |= CanWinElection(member);
            if (member.IsLeader)
                Replicate(member);
        }
    }

    private bool CanWinElection(RunningMember candidate) =>
        HasMajority(candidate)
        && (
            candidate.State!.Members.Count == 1
            || time.GetElapsedTime(candidate.HeardAt) >= candidate.Launch.Membership.Group.ElectionTimeout
        )
        && ListReachable(candidate)
            .TrueForAll(voter => FindLeader(voter) is null && voter.State!.Index <= candidate.State.Index);

    private void Replicate(RunningMember leader)
    {
        foreach (var joining in _running.Where(m => m.State is null && leader.Host.CanReach(m.Host)))
        {
            var state = leader.State!;
            if (
                state.Members.Find(m => m.Name == "" && m.PeerURLs[0] == joining.Launch.Membership.PeerUrl)
                is not { } added
            )
                continue;
            Commit(
                leader,
                state with
                {
                    Members = state.Members.Replace(added, new Member(added) { Name = joining.Name }),
                }
            );
            Save(joining, leader.State!);
        }

        foreach (var follower in ListReachable(leader))
        {
            (follower.HeardAt, follower.HasHadQuorum) = (time.GetTimestamp(), true);
            Save(follower, leader.State!);
        }
    }

    private void Commit(RunningMember leader, EtcdState next)
    {
        var committed = next with { Index = next.Index + 1 };
        ListReachable(leader).ForEach(member => Save(member, committed));
    }

    private void Save(RunningMember member, EtcdState state)
    {
        if (ReferenceEquals(member.State, state))
            return;
        member.State = state;
        WriteState(member.Launch.Folder, state);
    }

    private EtcdState? FindState(ManagerFolder folder)
    {
        var path = GetStatePath(folder);
        return File.Exists(path) ? _saved[int.Parse(File.ReadAllText(path), CultureInfo.InvariantCulture)] : null;
    }

    private void WriteState(ManagerFolder folder, EtcdState state)
    {
        var path = GetStatePath(folder);
        _saved.Add(state);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, $"{_saved.Count - 1}");
    }

    private RunningMember? FindLeader(RunningMember member) =>
        _running.Find(leader => leader.IsLeader && ListReachable(leader).Contains(member));

    private bool HasMajority(RunningMember member)
    {
        if (member is not { Entry.IsLearner: false, State: { } state })
            return false;
        var voters = state.Members.FindAll(m => !m.IsLearner);
        return 2 * ListReachable(member).Count(other => voters.Exists(voter => voter.Name == other.Name))
            > voters.Count;
    }

    /// <summary>Returns the members that this one knows and reaches, including itself.</summary>
    private List<RunningMember> ListReachable(RunningMember from) =>
        _running.FindAll(other =>
            from.State is { } state
            && other.State?.ClusterId == state.ClusterId
            && state.Members.Exists(m => m.Name == other.Name)
            && from.Host.CanReach(other.Host)
            && (from == other || (from.Host.Address != HangingDisk && other.Host.Address != HangingDisk))
            && !(from != other && from.HasMoved && other.HasMoved)
        );

    private sealed class RunningMember(EtcdLaunch launch, SimulatedTransport host)
    {
        public EtcdLaunch Launch => launch;

        public SimulatedTransport Host => host;

        public string Name => launch.Membership.MemberId;

        /// <summary>Null until a new member has reached the leader.</summary>
        public EtcdState? State { get; set; }

        public Member? Entry => State?.Members.Find(m => m.Name == Name);

        /// <summary>Others cannot connect to it. It still works with those that it can connect to.</summary>
        public bool HasMoved => Entry?.PeerURLs[0] != launch.CurrentPeerUrl;

        public ulong Id => Entry?.ID ?? 0;

        public bool IsLeader { get; set; }

        /// <summary>After its start, etcd serves no request until then.</summary>
        public bool HasHadQuorum { get; set; }

        public long HeardAt { get; set; }
    }
}
