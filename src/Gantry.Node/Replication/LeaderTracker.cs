using System.Collections.Concurrent;
using Gantry.Manager.Crypto;
using Gantry.Model.Managers;
using Gantry.Model.Migrations;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Session.Https;

namespace Gantry.Nodes.Replication;

/// <summary>
/// Finds the leader and notices its loss, by pings that only a leader answers. It needs no etcd, so a manager whose
/// member is broken still forwards requests, and learns of its demotion.
/// </summary>
/// <param name="epoch">The epoch of this manager's store.</param>
internal sealed class LeaderTracker(
    HttpsManagerClient node,
    IManagerEtcd etcd,
    EncryptionKeyStore keys,
    string ownAddress,
    long epoch,
    TimeProvider time
) : IDisposable
{
    /// <summary>How often the other managers are asked: one may have become the manager of a recovered cluster.</summary>
    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, Peer> _peers = new();
    private readonly TaskCompletionSource<long> _dismissed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ChangeSignal _leaderFailed = new();
    private CancellationTokenSource _replaced = new();
    private volatile LeaderContact? _last;
    private long _ledAt = time.GetTimestamp();

    /// <summary>The version of Gantry, which each ping tells the leader.</summary>
    public required string Version { get; init; }

    /// <inheritdoc cref="ManagerPing.IsOnTrial"/>
    public bool IsOnTrial { get; init; }

    /// <inheritdoc cref="ManagerPing.PeerUrl"/>
    public string? PeerUrl { get; init; }

    /// <inheritdoc cref="ManagerPing.Options"/>
    public IReadOnlyDictionary<string, string>? Options { get; init; }

    /// <inheritdoc cref="ManagerPing.DiskShare"/>
    public required Func<double?> GetDiskShare { get; init; }

    /// <summary>How long requests wait for a leader.</summary>
    public TimeSpan MaxWait => 16 * etcd.ElectionTimeout;

    /// <summary>Null if the leader has not answered lately, or is this manager.</summary>
    public LeaderContact? Leader =>
        _last is { HasFailed: false } last && time.GetElapsedTime(last.At) < etcd.ElectionTimeout ? last : null;

    /// <summary>The newest term whose leader has answered, or that this manager has led; 0 if none since its start.</summary>
    public long Term { get; private set; }

    public bool IsLeading { get; private set; }

    /// <summary>The time since this manager last had a leader, or since its start.</summary>
    public TimeSpan Silence => IsLeading ? TimeSpan.Zero : time.GetElapsedTime(Math.Max(_ledAt, _last?.At ?? 0));

    /// <summary>Completes, with the leader's epoch, when a leader says that this node is no longer a manager.</summary>
    public Task<long> Dismissed => _dismissed.Task;

    /// <summary>The leader that etcd names. A manager that was away for long may not know its address otherwise.</summary>
    public string? ElectedAddress { get; set; }

    public void BeginLeading(long term)
    {
        lock (_lock)
        {
            (Term, IsLeading, _last) = (term, true, null);
            _ = _replaced.CancelAsync();
        }
    }

    /// <summary>Safe to repeat. A term can take long to close, which must not look like a new contact with a leader.</summary>
    public void EndLeading()
    {
        if (IsLeading)
            (_ledAt, IsLeading) = (time.GetTimestamp(), false);
    }

    /// <summary>Waits until no other manager can still take this one for the leader.</summary>
    public Task WaitUntilForgottenAsync() =>
        etcd.ElectionTimeout - time.GetElapsedTime(_ledAt) is { Ticks: > 0 } remaining
            ? Task.Delay(remaining, time, CancellationToken.None)
            : Task.CompletedTask;

    /// <summary>Waits until <see cref="Leader"/> is null.</summary>
    public async Task WaitUntilLeaderIsLostAsync(CancellationToken ct)
    {
        for (var failed = _leaderFailed.Next; Leader is { } leader; failed = _leaderFailed.Next)
        {
            // Timers count whole milliseconds, and a shorter delay would not wait at all.
            var remaining = (etcd.ElectionTimeout - time.GetElapsedTime(leader.At)).TotalMilliseconds;
            await await Task.WhenAny(failed, Task.Delay(TimeSpan.FromMilliseconds(Math.Max(remaining, 1)), time, ct));
        }
    }

    /// <summary>Pings all managers once, and waits for a short time for their answers.</summary>
    public Task ScanAsync(CancellationToken ct) =>
        Task.WhenAny(Task.WhenAll(StartPings(ct)), Task.Delay(2 * etcd.ElectionTimeout, time, ct));

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            StartPings(ct);
            var isSearching = Leader is null && !IsLeading;
            if (isSearching && Silence > MaxWait)
                await _replaced.CancelAsync();
            await Task.Delay(etcd.ElectionTimeout / (isSearching && Silence < MaxWait ? 10 : 3), time, ct);
        }
    }

    public void Dispose()
    {
        foreach (var peer in _peers.Values)
            peer.Connection.Dispose();
        _replaced.Cancel();
        _replaced.Dispose();
    }

    private List<Task> StartPings(CancellationToken ct) =>
        [
            .. node
                .Credentials.Managers.Append(ElectedAddress ?? ownAddress)
                .Except([ownAddress])
                .Where(IsDue)
                .Select(address => StartPing(address, ct)),
        ];

    private bool IsDue(string address)
    {
        var leader = IsLeading ? ownAddress : Leader?.Address;
        return !_peers.TryGetValue(address, out var peer)
            || (
                peer.Ping.IsCompleted
                && (leader is null || address == leader || time.GetElapsedTime(peer.SentAt) > ScanInterval)
            );
    }

    private Task StartPing(string address, CancellationToken ct)
    {
        // A connection that has timed out may be dead, and one with an old certificate will be refused.
        var (peer, credentials) = (_peers.GetValueOrDefault(address), node.Credentials);
        if (peer is not null && !(peer.Ping.IsCompletedSuccessfully && peer.Credentials == credentials))
        {
            peer.Connection.Dispose();
            peer = null;
        }

        var connection = peer?.Connection ?? node.Dialer.Connect(address, credentials);
        var ping = PingAsync(address, connection, ct);
        _peers[address] = new Peer(connection, credentials, ping, time.GetTimestamp());
        return ping;
    }

    private async Task PingAsync(string address, ManagerConnection connection, CancellationToken ct)
    {
        var ping = new ManagerPing(etcd.Membership.MemberId, Version, etcd.Status, keys.UnlockKey)
        {
            Address = ownAddress,
            PeerUrl = PeerUrl,
            Options = Options,
            DataVersion = DataFormat.Current.Version,
            IsOnTrial = IsOnTrial,
            DiskShare = GetDiskShare(),
        };
        try
        {
            var call = connection.CallAsync<ManagerPing, ManagerPingResponse>(
                HttpMethod.Post,
                $"/v1/link/{node.Credentials.Id}/manager/ping",
                ping,
                ct
            );
            Record(address, await call.WaitAsync(4 * etcd.ElectionTimeout, time, ct));
        }
        catch (WorkerConnectionException)
        {
            lock (_lock)
            {
                if (_last?.Address != address)
                    return;
                _last = _last with { HasFailed = true };
                _leaderFailed.Raise();
            }
        }
    }

    private void Record(string address, ManagerPingResponse response)
    {
        if (response.Epoch < epoch)
            return;
        if (!response.IsMember)
        {
            // As a worker, the node can no longer ask etcd for the leader.
            node.AddManager(address);
            _dismissed.TrySetResult(response.Epoch);
            return;
        }

        lock (_lock)
        {
            if (response.Term < Term)
                return;
            if (response.Term > Term || _replaced.IsCancellationRequested)
                _ = Interlocked.Exchange(ref _replaced, new CancellationTokenSource()).CancelAsync();
            (Term, _last) = (response.Term, new LeaderContact(address, response, time.GetTimestamp(), _replaced.Token));
            keys.UnlockKey = response.UnlockKey ?? keys.UnlockKey;
        }
    }

    private sealed record Peer(ManagerConnection Connection, NodeCredentials Credentials, Task Ping, long SentAt);
}
