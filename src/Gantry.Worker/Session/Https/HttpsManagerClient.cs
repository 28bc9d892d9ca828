using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// The link to the manager over HTTPS: one connection for assignments, reports and heartbeats, and another for logs and
/// commands, so that heavy output cannot delay the former. Each session connects anew, to the current leader.
/// </summary>
internal sealed class HttpsManagerClient(
    NodeCredentialsStore folder,
    NodeCredentials credentials,
    ManagerDialer dialer,
    TimeProvider time
) : IManagerClient, IDisposable
{
    private const int MaxMessageLength = 64 << 20;

    /// <summary>
    /// Maximum number of old connections in a session that outlives many certificates. Beyond it the oldest are closed;
    /// responses in progress are still read to the end.
    /// </summary>
    private const int MaxRetiredConnections = 32;

    private readonly Lock _lock = new();
    private NodeCredentials _credentials = credentials;
    private readonly List<ManagerConnection> _left = [];
    private ManagerConnection? _main;
    private ManagerConnection? _streams;
    private HeartbeatStream? _heartbeats;
    private TaskCompletionSource _behind = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile LeaderRoute _route = new(credentials.Managers[0]);
    private volatile bool _hasMetFollower;
    private bool _hasRelayFailed;
    private TimeSpan _heartbeatEvery = ManagerContactTracker.DefaultHeartbeatInterval;
    private volatile bool _hasUnsavedChanges;
    private long _epoch = folder.ReadEpoch();

    /// <summary>
    /// The address of <c>--join</c>, for a manager that has moved. It is tried after the known ones, because unit
    /// files keep the address of the first start.
    /// </summary>
    public Uri? FallbackAddress { get; init; }

    public ManagerDialer Dialer => dialer;

    public NodeCredentials Credentials => Volatile.Read(ref _credentials);

    public async Task<WorkerHelloResponse> RegisterAsync(WorkerHello hello, CancellationToken ct)
    {
        await SelectLeaderAsync(ct);

        // The leader may only be slow, and a follower that is not upgraded yet has no relay.
        if (_hasRelayFailed)
            _route = _route with { Relay = null };
        _hasRelayFailed = false;
        var main = Dial();
        try
        {
            var helloResponse = await main.CallAsync<WorkerHello, WorkerHelloResponse>(
                HttpMethod.Post,
                BuildPath(hello.NodeId, "hello"),
                hello,
                ct
            );
            if (helloResponse.Term < _epoch)
                throw new WorkerConnectionException(
                    $"The manager at {main.Manager} is outdated: the cluster was restored from a backup since it last managed this node. Stop that manager. To return to its state, make a backup there and restore it."
                );
            SaveManagers(helloResponse.Managers, helloResponse);
            return helloResponse;
        }
        catch (WorkerConnectionException ex)
        {
            // A refused copy of a node must not speak for the original, for example to announce a stop.
            if (ex.IsRefused)
            {
                lock (_lock)
                    CloseConnections();
            }

            (_hasMetFollower, _hasRelayFailed) = (ex.IsNotLeader, _route.Relay is not null);
            SelectNextAddress();
            throw;
        }
    }

    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(
        NodeId node,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var main = Main;
        await using var stream = await main.ListenAsync(BuildPath(node, "assignments"), ct);
        var reader = PipeReader.Create(stream);
        while (true)
        {
            ReadResult read;
            try
            {
                read = await reader.ReadAsync(ct);
            }
            catch (Exception ex) when (ex is IOException or HttpRequestException)
            {
                throw new WorkerConnectionException($"Connection to {main.Manager} lost: {ex.Message}", ex);
            }

            main.Contact.RecordContact();
            var rest = read.Buffer;
            while (TryTake(ref rest, out var message))
            {
                if (message.Assignments is { } assignments)
                    Follow(assignments);
                yield return message;
            }

            if (rest.Length > MaxMessageLength)
                throw new WorkerConnectionException(
                    $"{main.Manager} sent a message larger than {MaxMessageLength >> 20} MiB."
                );
            reader.AdvanceTo(rest.Start, rest.End);
            if (read.IsCompleted)
                throw new WorkerConnectionException($"{main.Manager} closed the session.");
        }
    }

    public Task ReportAsync(TaskStatusReport report, CancellationToken ct) =>
        Main.PostAsync(BuildPath(report.NodeId, "reports"), report, ct);

    /// <summary>Tells the manager that this worker stops. Call it after the session has ended.</summary>
    /// <exception cref="WorkerConnectionException">The manager cannot be reached.</exception>
    public async Task AnnounceStopAsync(NodeId node, CancellationToken ct)
    {
        // The session's own stream may have been cancelled in the middle of a line.
        using var heartbeats = await HeartbeatStream.OpenAsync(Main, node, time, ct);
        await heartbeats.SendHeartbeatAsync(new Heartbeat(Term: 0, Version: 0) { IsStopping = true }, ct);
    }

    public async Task<HeartbeatResponse> SendHeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct)
    {
        var heartbeats = await GetHeartbeatStreamAsync(node, ct);
        await heartbeats.SendHeartbeatAsync(heartbeat, ct);
        _heartbeatEvery = heartbeats.Over.Contact.HeartbeatEvery;
        if (_hasUnsavedChanges)
            SaveOrDefer(SaveDeferred);
        var known = Credentials;
        if (heartbeats.Said.Authorities is { } announced && (announced != known.Fingerprints || !known.IsOfNewest))
            Volatile.Read(ref _behind).TrySetResult();
        return heartbeats.Said;
    }

    /// <summary>
    /// Completes when the manager reports that its CAs differ from those that this node knows, or that this node's
    /// certificate is from an old CA.
    /// </summary>
    public Task WaitForCaChangeAsync() => Volatile.Read(ref _behind).Task;

    public Task ReportAsync(NodeReport report, CancellationToken ct) =>
        Main.PostAsync(BuildPath(report.NodeId, "tell"), report, ct);

    public Task<RegistryLogin?> GetRegistryLoginAsync(
        NodeId node,
        string registryHost,
        string? stack,
        CancellationToken ct
    ) => Main.FindAsync<RegistryLogin>(BuildPath(node, $"logins/{Uri.EscapeDataString(registryHost)}"), ct, stack);

    public async Task<IReadOnlyList<ServiceNetworkEndpoints>> ListServiceAddressesAsync(
        NodeId node,
        CancellationToken ct
    ) => await Main.FindAsync<IReadOnlyList<ServiceNetworkEndpoints>>(BuildPath(node, "names"), ct) ?? [];

    public Task<SecretValue?> GetSecretAsync(
        NodeId node,
        SecretKind kind,
        string name,
        int version,
        CancellationToken ct
    ) =>
        Main.FindAsync<SecretValue>(
            BuildPath(
                node,
                string.Create(CultureInfo.InvariantCulture, $"files/{kind}/{Uri.EscapeDataString(name)}/{version}")
            ),
            ct
        );

    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct) =>
        Streams.OpenAsync(BuildPath(node, $"streams/{streamId}"), ct);

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct) =>
        Streams.OpenAsync(BuildPath(node, "images"), ct);

    /// <summary>Opens a connection to the manager of the session, for the HTTP/1.1 requests of another program.</summary>
    public Task<Stream> OpenConnectionAsync(CancellationToken ct) =>
        GetDialer(_route).OpenAsync(Main.Manager, Credentials, ct);

    /// <summary>
    /// Requests and stores the node's next certificate and the current CAs. The session continues: new requests use the
    /// new certificate, and open streams stay open.
    /// </summary>
    public async Task RenewAsync(CancellationToken ct)
    {
        var id = Credentials.Id;
        Volatile.Write(ref _behind, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        using var connection = await ConnectToLeaderAsync(ct);
        var response = await connection.CallAsync<CertificateRenewalRequest, JoinResponse>(
            HttpMethod.Post,
            BuildPath(id, "renew"),
            new CertificateRenewalRequest(folder.CreateSigningRequest()),
            ct
        );
        ReplaceCredentials(response);
    }

    /// <summary>Opens a connection beside those of the session. The caller disposes it.</summary>
    public async Task<ManagerConnection> ConnectToLeaderAsync(CancellationToken ct)
    {
        await SelectLeaderAsync(ct);
        return Connect();
    }

    /// <summary>Stores a certificate, and uses it for new requests.</summary>
    public void ReplaceCredentials(JoinResponse response)
    {
        lock (_lock)
        {
            Volatile.Write(ref _credentials, folder.Save(response));
            ChangeOver();
        }
    }

    /// <summary>Adds the address of a manager to the stored ones, unless it is among them.</summary>
    public void AddManager(string address)
    {
        lock (_lock)
        {
            var known = Credentials;
            if (known.Managers.Contains(address))
                return;
            var response = ToJoinResponse(
                known,
                known.Name,
                known.Authorities.ExportCertificatePems(),
                [.. known.Managers, address]
            );
            Volatile.Write(ref _credentials, folder.Save(response));
        }
    }

    public void Dispose() => CloseConnections();

    private ManagerConnection Main =>
        _main ?? throw new WorkerConnectionException("The worker has no session with the manager yet.");

    private ManagerConnection Streams
    {
        get
        {
            lock (_lock)
                return _streams ??= Connect();
        }
    }

    private static string BuildPath(NodeId node, string rest) => $"/v1/link/{node}/{rest}";

    private static bool TryTake(ref ReadOnlySequence<byte> rest, out ManagerToWorkerMessage message)
    {
        message = new ManagerToWorkerMessage();
        if (rest.PositionOf((byte)'\n') is not { } end)
            return false;
        message = JsonWithoutDefaults.Read<ManagerToWorkerMessage>(rest.Slice(0, end).ToArray());
        rest = rest.Slice(rest.GetPosition(1, end));
        return true;
    }

    // A new certificate needs a new connection, and heartbeats use it from then on.
    private async Task<HeartbeatStream> GetHeartbeatStreamAsync(NodeId node, CancellationToken ct)
    {
        var main = Main;
        if (_heartbeats is { } heartbeats && heartbeats.Over == main)
            return heartbeats;
        _heartbeats?.Dispose();
        return _heartbeats = await HeartbeatStream.OpenAsync(main, node, time, ct);
    }

    // Closes the previous session's connections: one that hangs would also block the next session.
    private ManagerConnection Dial()
    {
        lock (_lock)
        {
            CloseConnections();
            return _main = Connect();
        }
    }

    // Call only under the lock. Assignments, logs and commands continue on their old connections; the first of those is
    // that of the assignments.
    private void ChangeOver()
    {
        if (_main is null)
            return;
        _left.Add(_main);
        if (_streams is not null)
            _left.Add(_streams);
        (_main, _streams) = (Connect(), null);
        while (_left.Count > MaxRetiredConnections)
        {
            _left[1].Dispose();
            _left.RemoveAt(1);
        }
    }

    private void CloseConnections()
    {
        _left.ForEach(c => c.Dispose());
        _left.Clear();
        _heartbeats?.Dispose();
        _main?.Dispose();
        _streams?.Dispose();
        (_main, _streams, _heartbeats) = (null, null, null);
    }

    private void SelectNextAddress()
    {
        var addresses = Credentials.GetAddresses(FallbackAddress);
        _route = new(addresses[(addresses.IndexOf(_route.Address) + 1) % addresses.Count]);
    }

    private ManagerConnection Connect()
    {
        var route = _route;
        var connection = GetDialer(route).Connect(route.Address, Credentials);
        connection.Contact.HeartbeatEvery = _heartbeatEvery;
        return connection;
    }

    private ManagerDialer GetDialer(LeaderRoute route) =>
        route.Relay is { } follower ? dialer.RelayThrough(follower, Credentials) : dialer;

    private async Task SelectLeaderAsync(CancellationToken ct)
    {
        var known = Credentials;
        if (known.Managers.Count > 1 || _hasMetFollower)
            _route = await LeaderLocator.FindAsync(known.GetAddresses(FallbackAddress), known, dialer, time, ct)
                ?? _route;
    }

    // Before the worker sees the message: the manager takes its acknowledgement to mean that the addresses are stored.
    private void Follow(Assignments assignments)
    {
        if (assignments.Term > _epoch)
        {
            _epoch = assignments.Term;
            SaveOrDefer(() => folder.SaveEpoch(assignments.Term));
        }

        if (assignments.Term == _epoch && assignments.Managers is { } managers)
            SaveManagers(managers.Addresses, helloResponse: null);
    }

    // Managers and their CAs change: store the current ones for the time when the known ones are gone.
    private void SaveManagers(IReadOnlyList<string> managers, WorkerHelloResponse? helloResponse)
    {
        lock (_lock)
        {
            var known = Credentials;
            var held = known.Authorities.ExportCertificatePems();
            var authorities = helloResponse is { Authorities.Length: > 0 } ? helloResponse.Authorities : held;
            var response = ToJoinResponse(known, helloResponse?.NodeName ?? known.Name, authorities, managers);
            var isNews =
                !managers.SequenceEqual(known.Managers)
                || response.NodeName != known.Name
                || RemoveLineEndings(authorities) != RemoveLineEndings(held);
            if (managers.Count == 0 || !isNews)
                return;
            // A new CA counts only once it is stored, because a rotation relies on that.
            Volatile.Write(ref _credentials, known with { Name = response.NodeName, Managers = response.Managers });
            SaveOrDefer(() => Volatile.Write(ref _credentials, folder.Save(response)));
        }
    }

    // A node with a full disk must keep its session, or its running tasks would count as lost. Each heartbeat tries again.
    private void SaveOrDefer(Action save)
    {
        lock (_lock)
        {
            try
            {
                save();
            }
            catch (IOException)
            {
                _hasUnsavedChanges = true;
            }
        }
    }

    private void SaveDeferred()
    {
        var known = Credentials;
        folder.SaveEpoch(_epoch);
        Volatile.Write(
            ref _credentials,
            folder.Save(ToJoinResponse(known, known.Name, known.Authorities.ExportCertificatePems(), known.Managers))
        );
        _hasUnsavedChanges = false;
    }

    private static JoinResponse ToJoinResponse(
        NodeCredentials known,
        string name,
        string authorities,
        IReadOnlyList<string> managers
    ) =>
        new(known.Id, name, known.ClusterId, known.Certificate.ExportCertificatePem(), authorities, managers)
        {
            IssuedAt = known.IssuedAt,
        };

    private static string RemoveLineEndings(string pem) => pem.ReplaceLineEndings("");
}
