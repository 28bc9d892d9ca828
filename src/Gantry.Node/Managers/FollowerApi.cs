using System.Diagnostics.Metrics;
using Gantry.Client.Routes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.Nodes.Http;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Workers;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Managers;

/// <summary>Serves requests on a manager that does not lead: through the leader, or read-only if there is none.</summary>
internal sealed class FollowerApi : IAsyncDisposable
{
    /// <summary>Without a leader, a manager cannot learn that a token was revoked. After this time, only its socket answers.</summary>
    private static readonly TimeSpan MaxRemoteStaleness = TimeSpan.FromSeconds(60);

    private readonly ManagerReplica _replica;
    private readonly QuorumRecovery _recovery;
    private readonly LeaderProxy _proxy;
    private readonly Meter _metrics;
    private readonly Func<Task<ReadOnlyCopy>> _openCopy;
    private readonly Func<IReadOnlyList<ServerSelfCheckResult>> _checkMachine;
    private readonly SemaphoreSlim _copyLock = new(1);
    private ReadOnlyCopy? _copy;
    private long _copyIndex;

    public FollowerApi(NodeContext node, ManagerHost host, ManagerReplica replica, QuorumRecovery recovery)
    {
        (_replica, _recovery) = (replica, recovery);
        _proxy = new LeaderProxy(host.Listeners.Forwarder, replica.Client);
        _metrics = ReplicationMetrics.CreateMeter(replica.Etcd, replica.Tracker);
        _openCopy = () =>
            ReadOnlyCopy.OpenAsync(
                node,
                host,
                replica.Etcd,
                replica.Keys,
                replica.NodeId,
                Silence,
                CancellationToken.None
            );
        _checkMachine = () =>
            node.Worker.Failures.AppendTo(ServerSelfChecks.RunOnMachine(node.Worker.Components, node.DataDirectory));
        var status = new ServerRuntimeStatus(
            node.Version,
            "etcd",
            host.StartedAt,
            () => replica.NodeId,
            _ =>
                Task.FromResult(
                    ServerSelfChecks.RunOnFollower(
                        replica.Tracker.Leader is null ? CreateNoLeader().Message : null,
                        replica.Etcd.Status,
                        _checkMachine()
                    )
                )
        )
        {
            ReadEtcdMetrics = ReadEtcdMetricsAsync,
        };
        Telemetry = new RequestPipeline(node.Logs, _ => { }, app => app.MapTelemetry(status, host.Telemetry));
    }

    public RequestPipeline Telemetry { get; }

    public bool HasLeader => _replica.Tracker.Leader is not null;

    /// <inheritdoc cref="LeaderTracker.Silence"/>
    public TimeSpan Silence => _replica.Tracker.Silence;

    public Task<string> ReadEtcdMetricsAsync(CancellationToken ct) => _replica.Etcd.ReadMetricsAsync(ct);

    /// <returns>False if the request is to wait for a leader.</returns>
    public async Task<bool> TryServeAsync(HttpContext http)
    {
        var tracker = _replica.Tracker;
        if (http.Request.Path == ClusterApi.GetServer.Path)
            http.Request.Headers[ManagerLinkProtocol.FollowerChecksHeader] = QueryString
                .Create(_checkMachine().Select(check => KeyValuePair.Create(check.Name, check.Problem)))
                .Value;

        // A worker's certificate cannot be passed on, and a second hop could form a loop.
        if (ForwardedRequest.IsClaimed(http) || http.Request.Path.Value?.Split('/') is ["", "v1", "link", _, _, ..])
            await ForwardedRequest.RejectAsync(http, $"Manager {_replica.Client.Credentials.Name} is not the leader.");
        else if (tracker.Leader is { } target && http.Request.Path == ManagerLinkProtocol.RelayPath)
            await LeaderRelay.ServeAsync(http, target, _replica.Client);
        else if (tracker.Leader is { } leader)
            return await _proxy.TryForwardAsync(http, leader);
        else if (tracker.Silence < tracker.MaxWait)
            return false;
        else if (!await TryServeWithoutLeaderAsync(http, tracker))
            await ProblemResponseMiddleware.WriteAsync(http, CreateNoLeader().Problem);
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await _copyLock.WaitAsync();
        if (_copy is not null)
            await _copy.DisposeAsync();
        _copyLock.Dispose();
        _proxy.Dispose();
        _metrics.Dispose();
        await Telemetry.DisposeAsync();
    }

    private ApiProblemException CreateNoLeader() =>
        ApiProblemFactory.CreateNoLeader(_replica.Etcd.Membership.Group.HasExternalEtcd);

    private async Task<bool> TryServeWithoutLeaderAsync(HttpContext http, LeaderTracker tracker)
    {
        var (request, isLocalAdmin) = (http.Request, RequestAuthenticator.IsLocalAdministrator(http));
        if (isLocalAdmin && HttpMethods.IsPost(request.Method) && request.Path == ClusterApi.Recover.Path)
        {
            await _recovery.ServeAsync(http, _replica.Etcd);
            return true;
        }

        var mayRead = isLocalAdmin || (tracker.Term > 0 && tracker.Silence < MaxRemoteStaleness);
        if (
            !mayRead
            || !HttpMethods.IsGet(request.Method)
            || request.Path.StartsWithSegments("/v1/link")
            || await FindCopyAsync(http.RequestAborted) is not { } copy
        )
            return false;
        http.Response.Headers[FailoverProtocol.StaleHeader] = $"{(long)tracker.Silence.TotalSeconds}";
        return await copy.Term.TryServeAsync(http);
    }

    /// <returns>Null if the member does not respond. After its start, it does so only once it has had a quorum.</returns>
    public async Task<ReadOnlyCopy?> FindCopyAsync(CancellationToken ct)
    {
        if (_replica.Etcd.Status is not { Id: not 0, AppliedIndex: var index })
            return null;
        await _copyLock.WaitAsync(ct);
        try
        {
            if (_copy is not null && _copyIndex == index)
                return _copy;
            if (Interlocked.Exchange(ref _copy, null) is { } outdated)
                await outdated.DisposeAsync();
            (_copy, _copyIndex) = (await _openCopy(), index);
            _copy.SuspectNodes();
            return _copy;
        }
        catch (Exception ex) when (ex is StoreUnavailableException or StoreOpenException)
        {
            return null;
        }
        finally
        {
            _copyLock.Release();
        }
    }
}
