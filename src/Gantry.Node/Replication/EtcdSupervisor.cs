using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.Store;
using Gantry.Store.Etcd;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Replication;

/// <summary>Runs this manager's etcd member until disposed: restarts it, watches it, and frees its space.</summary>
internal sealed partial class EtcdSupervisor : IManagerEtcd
{
    public const int ElectionTimeoutsPerRequest = 10;

    private const double WarningShare = 0.8;
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReclaimInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private readonly EtcdLaunch _launch;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly EtcdConnection _connection;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private volatile EtcdMemberStatus _status = new();
    private volatile string? _failure;
    private volatile bool _hasLeader;

    public EtcdSupervisor(IEtcdProgram program, EtcdLaunch launch, TimeProvider time, ILogger log)
    {
        (_launch, _time, _log) = (launch, time, log);
        Settings = program.GetClientSettings(launch.Folder, ElectionTimeoutsPerRequest * ElectionTimeout);
        _connection = new EtcdConnection(Settings, time);
        Admin = new EtcdAdminClient(_connection);
        Election = new EtcdElection(_connection, Settings);

        _running = Task.WhenAll(SuperviseAsync(program, _stopping.Token), WatchAsync(_stopping.Token));
    }

    public EtcdSettings Settings { get; }

    public EtcdAdminClient Admin { get; }

    public EtcdElection Election { get; }

    public ManagerMembership Membership => _launch.Membership;

    public TimeSpan ElectionTimeout => Membership.Group.ElectionTimeout;

    public EtcdMemberStatus Status => _status;

    /// <summary>Whether the member leads etcd, or is in contact with the one that does.</summary>
    public bool HasLeader => _hasLeader && _status.Id != 0;

    /// <summary>Waits until a member that is alone accepts requests.</summary>
    /// <exception cref="StoreOpenException">It has not started.</exception>
    public async Task WaitUntilReadyAsync(CancellationToken ct)
    {
        for (var start = _time.GetTimestamp(); Status.Id == 0; await Task.Delay(ElectionTimeout / 10, _time, ct))
        {
            if (_failure is not null || _time.GetElapsedTime(start) > StartTimeout)
                throw new StoreOpenException(_failure ?? $"etcd did not start within {StartTimeout.TotalSeconds} s.");
        }
    }

    public async Task<bool> IsLeaderAsync(CancellationToken ct) =>
        await Admin.GetStatusAsync(ct) is var status && status.Leader == status.Header.MemberId;

    // etcd itself refuses a member that was removed, or that belongs to the cluster from before a restore.
    public Task EnsureCanLeadAsync(CancellationToken ct) => Task.CompletedTask;

    public async Task<string> ReadMetricsAsync(CancellationToken ct)
    {
        using var http = new HttpClient(_connection.CreateHandler()) { Timeout = 2 * ElectionTimeout };
        try
        {
            return await http.GetStringAsync(new Uri(Settings.Endpoints[0], "metrics"), ct);
        }
        catch (Exception ex) when (ex is HttpRequestException or OperationCanceledException)
        {
            return "";
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connection.Dispose();
        _stopping.Dispose();
    }

    private async Task SuperviseAsync(IEtcdProgram program, CancellationToken ct)
    {
        while (true)
        {
            var reason = await program.RunAsync(_launch, ct);
            var failure = $"etcd has stopped: {reason ?? "exit code 0"}";
            if (reason is not null && failure != _failure && !ct.IsCancellationRequested)
                LogFailed(failure);
            _failure = failure;
            _status = new EtcdMemberStatus(Problem: failure);
            await Task.Delay(RestartDelay, _time, ct);
        }
    }

    private async Task WatchAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                await CheckAsync(ct);
            }
            catch (EtcdRequestException)
            {
                _status = new EtcdMemberStatus(Problem: _failure ?? "etcd does not respond, or waits for a quorum.");
            }

            await Task.Delay(StatusInterval, _time, ct);
        }
    }

    private async Task CheckAsync(CancellationToken ct)
    {
        var status = await Admin.GetStatusAsync(ct);
        var quota = _launch.Settings.QuotaBytes;
        var problem =
            status.DbSizeInUse > quota * WarningShare
                ? $"Its database uses {ByteSizeFormatter.Format(status.DbSizeInUse)} of {ByteSizeFormatter.Format(quota)}. Remove unused stacks, configs and secrets."
                : null;
        _failure = null;
        _hasLeader = status.Leader != 0;
        _status = new EtcdMemberStatus(
            status.Header.MemberId,
            status.Leader == status.Header.MemberId,
            (long)status.RaftAppliedIndex,
            status.DbSize,
            problem
        );

        // etcd reuses free space, so its file is shrunk only when it refuses all writes anyway.
        if (!status.Errors.Any(error => error.Contains("NOSPACE", StringComparison.Ordinal)))
            return;
        LogFull();
        await Admin.ReclaimSpaceAsync(status.Header.Revision, ct);
        await Admin.DisarmSpaceAlarmsAsync(ct);
        await Task.Delay(ReclaimInterval, _time, ct);
    }

    [LoggerMessage(
        LogLevel.Error,
        "{Failure}. Restarting it. If its data is damaged, demote this node and promote it again, unless this machine is a clone"
    )]
    private partial void LogFailed(string failure);

    [LoggerMessage(LogLevel.Warning, "The database is full, and changes are refused. Freeing unused space")]
    private partial void LogFull();
}
