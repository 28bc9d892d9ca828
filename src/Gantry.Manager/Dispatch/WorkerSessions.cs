using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Gantry.Host.Streams;
using Gantry.Manager.Crypto;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Threading;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The manager's side of the worker connections: sends assignments, receives reports, opens streams on request.
/// </summary>
/// <param name="openLogin">Decrypts the login for a registry and a stack; for a null stack, that of the cluster.</param>
/// <param name="openSecret">Decrypts a secret or config.</param>
/// <param name="managers">Addresses of all managers, for workers to store.</param>
internal sealed class WorkerSessions(
    StateStore store,
    TaskStatusInbox inbox,
    NodeRecordUpdater nodeUpdater,
    NodeHeartbeatTracker heartbeats,
    NodeResourceUsageCache usages,
    PendingWorkerStreams streams,
    Func<string, string?, RegistryLogin?> openLogin,
    Func<byte[], byte[]> openSecret,
    Func<IReadOnlyList<string>> managers,
    ClusterCertificateAuthority authority,
    ImageRelay images,
    TimeProvider time
) : IManagerClient, IWorkerContacts
{
    private const int PausePerBuildTime = 20;

    private static readonly TimeSpan MaxBuildPause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan StreamOpenTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Timeout for the old connection's response; shorter than workers wait for the response to their first message.
    /// </summary>
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<NodeId, WorkerConnection> _connections = new();
    private readonly ConcurrentDictionary<NodeId, WorkerRegistration> _registered = new();
    private readonly ChangeSignal _connected = new();
    private readonly SetBackDetector _setBack = new(store, time);
    private readonly DnsUpdateThrottle _throttle = new(time);
    private readonly Lock _sharingLock = new();
    private int _isWaking;
    private long _lastStreamId;
    private ClusterWideAssignments? _shared;

    public NodeClient NodeClient => new(store, OpenAsync, time);

    public async Task<WorkerHelloResponse> RegisterAsync(WorkerHello hello, CancellationToken ct)
    {
        if (hello.MinVersion > WorkerProtocolVersion.Newest || hello.MaxVersion < WorkerProtocolVersion.Oldest)
        {
            await nodeUpdater.RecordUnsupportedVersionAsync(hello, ct);
            throw new WorkerConnectionException(
                $"This manager supports versions {WorkerProtocolVersion.Oldest} to {WorkerProtocolVersion.Newest} of the worker protocol, but the worker supports {hello.MinVersion} to {hello.MaxVersion}. Install the same version of Gantry on both machines. The containers of the worker keep running."
            )
            {
                IsRefused = true,
                IsOnRecord = true,
            };
        }

        await ThrowIfCloneAsync(hello, ct);

        await _setBack.CheckAsync(hello, ct);

        // A silent node must not become ready before its record shows that its worker has restarted. Any other node must
        // have a heartbeat by the time that it is stored as ready.
        if (store.Current.Find(hello.NodeId) is { } known && !ServingTaskSelector.IsSilent(known))
            heartbeats.RecordHeartbeat(hello.NodeId);
        _registered[hello.NodeId] = new WorkerRegistration(hello);
        var node = await nodeUpdater.RegisterAsync(hello, ct);
        heartbeats.RecordStart(hello.NodeId);
        var state = store.Current;
        var announced = GetSharedAssignments().GetManagers(node.Id);
        _registered[node.Id] = new WorkerRegistration(hello, announced);
        return new WorkerHelloResponse(
            Math.Min(hello.MaxVersion, WorkerProtocolVersion.Newest),
            state.Settings.ClusterId.ToString(),
            node.Name,
            state.Revision.Epoch
        )
        {
            HeartbeatEvery = heartbeats.RecordHeartbeat(hello.NodeId, state.Settings.Liveness),
            Managers = announced.Addresses,
            IsPromoted = announced.IsPromoted,
            Authorities = authority.CertificatePem,
        };
    }

    /// <summary>
    /// Sends the full set of assignments first, then changes, until the worker disconnects. Several commits may be
    /// combined into one message.
    /// </summary>
    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(
        NodeId node,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        _setBack.RecordSession(node);
        using var connection = new WorkerConnection(
            new AssignmentUpdateBuilder(node, _throttle, time, IsEverywhere)
            {
                Registration = _registered.GetValueOrDefault(node),
            }
        );
        _connections.AddOrUpdate(node, connection, (_, before) =>
        {
            before.End();
            return connection;
        });
        _connected.Raise();
        if (Interlocked.Exchange(ref _isWaking, 1) == 0)
            _ = WakeAsync();
        using var open = CancellationTokenSource.CreateLinkedTokenSource(ct, connection.Ended);
        try
        {
            while (!open.IsCancellationRequested)
            {
                while (connection.DequeueRequest() is { } streamId)
                    yield return new ManagerToWorkerMessage(StreamId: streamId);
                if (connection.Feed.BuildNextMessage(GetSharedAssignments(), open.Token) is { } next)
                    yield return next;
                else
                    await connection
                        .WaitAsync(open.Token)
                        .ConfigureAwait(
                            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                        );
            }

            if (connection.Ended.IsCancellationRequested)
                throw new WorkerConnectionException(
                    _connections.GetValueOrDefault(node) == connection
                        ? "The manager has closed this connection, because it missed the heartbeats of this node."
                        : "This connection was closed, because a newer connection uses the key of this node. Each machine needs its own data directory: if you copied it, use a new one for the copy and join again."
                );
        }
        finally
        {
            _connections.TryRemove(KeyValuePair.Create(node, connection));
            connection.End();
        }
    }

    public Task ReportAsync(TaskStatusReport report, CancellationToken ct) => inbox.PostAsync(report, ct);

    public Task<HeartbeatResponse> SendHeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct)
    {
        // A restarted manager does not know the session: after a new hello, the worker gets the full set.
        if (!_registered.ContainsKey(node))
            throw new WorkerConnectionException(
                "The worker has no session with this manager yet. It must send a 'hello' request first."
            );
        if (heartbeat.IsStopping)
            heartbeats.RecordStop(node);
        if (_connections.TryGetValue(node, out var connection))
        {
            // Other sessions may be waiting for this acknowledgement. This session also rechecks at each heartbeat, in
            // case it missed one of theirs.
            if (connection.Feed.Acknowledge(heartbeat.Version))
            {
                foreach (var (_, waiting) in _connections)
                    waiting.WakeIfAnnouncing();
            }
            else
            {
                connection.WakeIfAnnouncing();
            }
        }

        return Task.FromResult(
            new HeartbeatResponse { HeartbeatEvery = heartbeats.RecordHeartbeat(node, store.Current.Settings.Liveness) }
        );
    }

    public Task ReportAsync(NodeReport report, CancellationToken ct)
    {
        heartbeats.RecordHeartbeat(report.NodeId);
        usages.Put(report);
        return nodeUpdater.ApplyReportAsync(report, ct);
    }

    /// <exception cref="WorkerConnectionException">
    /// No task of the node uses this registry: a compromised node must not get the logins of all registries.
    /// </exception>
    public Task<RegistryLogin?> GetRegistryLoginAsync(
        NodeId node,
        string registryHost,
        string? stack,
        CancellationToken ct
    ) =>
        NodeNeeds.NeedsRegistry(store.Current, node, registryHost, stack)
            ? Task.FromResult(openLogin(registryHost, stack))
            : throw new WorkerConnectionException(
                $"Node {node} requested the login for {registryHost}, but none of its tasks uses an image from there."
            )
            {
                IsRefused = true,
            };

    public Task<IReadOnlyList<ServiceNetworkEndpoints>> ListServiceAddressesAsync(NodeId node, CancellationToken ct) =>
        Task.FromResult(GetSharedAssignments().ListServiceAddresses());

    /// <exception cref="WorkerConnectionException">
    /// Neither a task nor the ingress of the node uses the secret.
    /// </exception>
    public Task<SecretValue?> GetSecretAsync(
        NodeId node,
        SecretKind kind,
        string name,
        int version,
        CancellationToken ct
    )
    {
        var state = store.Current;
        if (
            !NodeNeeds.Uses(state, node, kind, name, version)
            && !GetSharedAssignments().Ingress.Needs(node, kind, name, version)
        )
            throw new WorkerConnectionException(
                $"Node {node} requested the {SecretKindNames.Format(kind)} {name}, but none of its tasks uses it."
            )
            {
                IsRefused = true,
            };
        if (kind == SecretKind.Certificate)
            return Task.FromResult(
                state.FindCertificate(name) is { } certificate
                    ? new SecretValue([
                        .. Encoding.ASCII.GetBytes(certificate.Chain + "\n"),
                        .. openSecret(certificate.SealedKey),
                    ])
                    : null
            );
        return Task.FromResult(
            state.FindSecret(kind, name, version) is { } secret ? new SecretValue(openSecret(secret.Sealed)) : null
        );
    }

    /// <summary>Passes the stream to the caller that requested it.</summary>
    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct)
    {
        var (worker, manager) = DuplexStream.CreatePair();
        streams.Attach(node, streamId, manager);
        return Task.FromResult(worker);
    }

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct)
    {
        var (worker, manager) = DuplexStream.CreatePair();
        _ = images.ServeAsync(node, manager, NodeClient);
        return Task.FromResult(worker);
    }

    /// <summary>Asks the node's worker to open a stream. It ends with the worker's session.</summary>
    /// <exception cref="WorkerConnectionException">The node has no worker connected, or it does not answer.</exception>
    public async Task<Stream> OpenAsync(NodeId node, CancellationToken ct)
    {
        await WaitForConnectionAsync(node, ct);
        var name = store.Current.Find(node)?.Name ?? $"{node}";
        if (!_connections.TryGetValue(node, out var connection))
            throw new WorkerConnectionException(
                $"Node {name} is not connected, so its tasks cannot be reached. Run 'gantry node ls' to see how long it has been unreachable."
            );
        var id = $"{Interlocked.Increment(ref _lastStreamId)}";
        var opened = streams.Expect(node, id);
        try
        {
            await connection.EnqueueRequestAsync(id, ct);
            return new WorkerSessionStream(await opened.WaitAsync(StreamOpenTimeout, time, ct), connection.Ended);
        }
        catch (TimeoutException ex)
        {
            throw new WorkerConnectionException(
                $"The worker of node {name} did not respond within {StreamOpenTimeout.TotalSeconds:0} s. Check its state with 'gantry node ls'.",
                ex
            );
        }
        finally
        {
            streams.Forget(id);
        }
    }

    /// <summary>Finds a node that is in contact, but has not stored the address of this manager yet.</summary>
    public Node? FindUnawareNode(string manager) =>
        store.Current.Nodes.FirstOrDefault(node =>
            node is { State: NodeState.Ready or NodeState.EngineDown, HasNoWorker: false }
            && _connections.GetValueOrDefault(node.Id)?.Feed.KnowsManager(manager) is not true
        );

    // A node stays ready while its worker connects again, after a change of the leader or a broken connection.
    private async Task WaitForConnectionAsync(NodeId node, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(StreamOpenTimeout, time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        for (var connected = _connected.Next; !_connections.ContainsKey(node); connected = _connected.Next)
        {
            var away = store.WaitUntilAsync(state => state.Find(node) is not { State: NodeState.Ready }, waiting.Token);
            if (await Task.WhenAny(away, connected) == away)
                break;
        }

        await waiting.CancelAsync();
        ct.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Whether the worker that holds the node's connection still responds. A killed worker's connection is closed, but
    /// a machine that lost power leaves a connection that nobody answers.
    /// </summary>
    private async Task<bool> IsThereAsync(NodeId node, CancellationToken ct)
    {
        if (!_connections.TryGetValue(node, out var connection))
            return false;
        using var timeoutCts = new CancellationTokenSource(PingTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token, connection.Ended);
        try
        {
            await using var answer = await OpenAsync(node, linkedCts.Token);
            return true;
        }
        catch (Exception ex)
            when (ex is WorkerConnectionException || (ex is OperationCanceledException && !ct.IsCancellationRequested))
        {
            return false;
        }
    }

    private async Task ThrowIfCloneAsync(WorkerHello hello, CancellationToken ct)
    {
        if (store.Current.Find(hello.NodeId) is not { } node)
            return;
        if (!CloneRules.IsRefused(node, hello))
        {
            if (
                !CloneRules.IsAnotherProcess(_registered.GetValueOrDefault(node.Id)?.Hello, hello)
                || !await IsThereAsync(node.Id, ct)
            )
                return;
            await store.UpdateAsync(tx => CloneRules.Record(tx, hello, time.GetUtcNow()), ct);
        }

        throw new WorkerConnectionException(CloneRules.Describe(node, hello))
        {
            IsRefused = true,
            IsOnRecord = true,
            IsClone = true,
        };
    }

    // Wait for nodes whose worker is reconnecting or restarting, because their rules stay active. Do not wait for nodes
    // that are down, because they may never return.
    private bool IsEverywhere(long revision)
    {
        var shared = GetSharedAssignments();
        return shared.State.Nodes.All(node =>
            node.State is NodeState.Down or NodeState.Incompatible
            || (
                _connections.TryGetValue(node.Id, out var connection)
                    ? connection.Feed.HasApplied(shared, revision)
                    : node.State is NodeState.Unknown
            )
        );
    }

    /// <summary>
    /// The shared assignments for the newest snapshot, computed by the first session that needs them.
    /// </summary>
    private ClusterWideAssignments GetSharedAssignments()
    {
        lock (_sharingLock)
        {
            var state = store.Current;
            return _shared?.State == state
                ? _shared
                : _shared = ClusterWideAssignments.Build(state, _shared, managers());
        }
    }

    /// <summary>
    /// Wakes the sessions that have something to send, as long as the store is open. Each commit affects few nodes:
    /// finding them is cheaper than having all sessions check.
    /// </summary>
    private async Task WakeAsync()
    {
        try
        {
            var seenState = store.Current;
            for (var seenRevision = ClusterRevision.None; ; )
            {
                await store.WaitForChangeAsync(seenRevision, CancellationToken.None);
                var start = time.GetTimestamp();
                var shared = GetSharedAssignments();
                var buildTime = time.GetElapsedTime(start);
                if (shared.State.Revision == seenRevision)
                    return;
                seenRevision = shared.State.Revision;
                foreach (var (node, connection) in _connections)
                {
                    // A machine that loses power does not close its connection, and its streams would stay open.
                    if (
                        shared.State.Find(node)?.State == NodeState.Down
                        && seenState.Find(node)?.State != NodeState.Down
                    )
                        connection.End();
                    else if (!connection.Feed.IsUpToDate(shared))
                        connection.Wake();
                }

                seenState = shared.State;

                // A change of one service rebuilds the tasks of its stack. The pause lets a burst of changes share that work.
                if (shared.Changes.Stacks.Count > 0)
                    await Task.Delay(
                        TimeSpan.FromTicks(Math.Min(PausePerBuildTime * buildTime.Ticks, MaxBuildPause.Ticks)),
                        time,
                        CancellationToken.None
                    );
            }
        }
        finally
        {
            // The same failure occurs in each session and is reported there; the next session restarts this loop.
            Volatile.Write(ref _isWaking, 0);
            foreach (var (_, connection) in _connections)
                connection.Wake();
        }
    }
}
