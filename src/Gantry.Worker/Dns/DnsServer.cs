using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Dns;

/// <summary>
/// The DNS server for the containers of this node. Answers names of their networks from memory and forwards the rest
/// to the host's resolvers, whose replies it remembers.
/// <para>
/// Measured on engine 20.10: the engine's resolver (127.0.0.11 in every container on a user-defined bridge) queries the
/// servers of HostConfig.Dns from inside the container's network namespace, so we see the container's own address. If
/// a container is on several networks, we see its address on the network whose gateway is queried, or that of the
/// default route if the gateway is on none of them; internal networks behave the same. The resolver writes
/// <c>options ndots:0</c> and forwards single-label names. It answers only its own containers' names without asking us.
/// </para>
/// </summary>
internal sealed partial class DnsServer : BackgroundService
{
    // The server that we replace may still hold the port for a moment. "Bound again within a second."
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly DnsSettings _settings;
    private readonly TimeProvider _time;
    private readonly ILogger<DnsServer> _log;
    private readonly DnsQueryHandler _resolver;
    private readonly PendingUpstreamQueries _forwards = new();
    private readonly Dictionary<IPEndPoint, Listener> _listeners = [];
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(capacity: 1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite }
    );

    private ImmutableHashSet<IPEndPoint> _desired;
    private ImmutableDictionary<IPEndPoint, string> _problems = [];
    private NameTable _names = NameTable.Empty;

    public DnsServer(
        DnsSettings settings,
        TimeProvider time,
        Random random,
        ILogger<DnsServer> log,
        ClusterNameCache? clusterNames = null,
        IOwnNameSource? ownNames = null
    )
        : this(
            settings,
            new ResolvConfReader(settings.ResolvConfPath).GetServers,
            time,
            random,
            log,
            clusterNames,
            ownNames
        ) { }

    /// <param name="upstreams">Resolvers to use instead of the servers in resolv.conf.</param>
    public DnsServer(
        DnsSettings settings,
        Func<IReadOnlyList<IPEndPoint>> upstreams,
        TimeProvider time,
        Random random,
        ILogger<DnsServer> log,
        ClusterNameCache? clusterNames = null,
        IOwnNameSource? ownNames = null
    )
    {
        _settings = settings;
        _time = time;
        _log = log;
        _desired = WithLoopback([]);
        Starting = new StartingDnsClients(time);

        // Never query ourselves: a resolv.conf with one of our own addresses would cause an endless loop.
        var others = new UpstreamQueryForwarder(
            () => [.. upstreams().Where(server => !_desired.Contains(server))],
            time
        );
        _resolver = new DnsQueryHandler(
            () => Names,
            new UpstreamReplyCache(others, time),
            new UpstreamQueryRateLimiter(time),
            Starting,
            Counters,
            (uint)random.Next()
        )
        {
            ClusterNames = clusterNames,
            OwnNames = ownNames,
        };
    }

    /// <summary>
    /// Replaced by a single write; a running query sees either the old table or the new one, never a mixture.
    /// </summary>
    public NameTable Names
    {
        get => Volatile.Read(ref _names);
        set => Volatile.Write(ref _names, value);
    }

    public DnsCounters Counters { get; } = new();

    public StartingDnsClients Starting { get; }

    /// <summary>Addresses that could not be bound, with the reason. They are retried four times a second.</summary>
    public IReadOnlyDictionary<IPEndPoint, string> Problems => Volatile.Read(ref _problems);

    /// <summary>
    /// The addresses that are bound now. If port 0 was requested, this has the port that the kernel chose.
    /// </summary>
    public IReadOnlyList<IPEndPoint> Bound { get; private set; } = [];

    /// <summary>
    /// Sets the full set of addresses to listen on, besides loopback. Idempotent, and allowed before
    /// <see cref="BackgroundService.StartAsync"/>. Bridges need not exist yet.
    /// </summary>
    public void Listen(IReadOnlySet<IPEndPoint> endpoints)
    {
        Volatile.Write(ref _desired, WithLoopback(endpoints));
        _changes.Writer.TryWrite(true);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var change = _changes.Reader.ReadAsync(stoppingToken).AsTask();
        try
        {
            while (true)
            {
                await MatchListenersAsync(stoppingToken);
                List<Task> reasons = [change, .. _listeners.Values.Select(listener => listener.Ended)];
                if (Problems.Count > 0)
                    reasons.Add(Task.Delay(RetryInterval, _time, stoppingToken));
                await Task.WhenAny(reasons);

                // A listener that fails again and again must not keep the processor busy.
                if (!change.IsCompleted && Problems.Count == 0)
                    await Task.Delay(RetryInterval, _time, stoppingToken);
                stoppingToken.ThrowIfCancellationRequested();
                if (change.IsCompleted)
                    change = _changes.Reader.ReadAsync(stoppingToken).AsTask();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested) { }
        finally
        {
            foreach (var listener in _listeners.Values)
                await listener.StopAsync();
            await _forwards.WaitForAllAsync();
        }
    }

    private ImmutableHashSet<IPEndPoint> WithLoopback(IEnumerable<IPEndPoint> endpoints) =>
        _settings.Loopback is { } loopback ? [.. endpoints, loopback] : [.. endpoints];

    /// <summary>Closes listeners that are broken or no longer wanted, and binds missing ones.</summary>
    private async Task MatchListenersAsync(CancellationToken ct)
    {
        var desired = Volatile.Read(ref _desired);
        foreach (
            var (endpoint, listener) in _listeners
                .Where(l => !desired.Contains(l.Key) || l.Value.Ended.IsCompleted)
                .ToList()
        )
        {
            _listeners.Remove(endpoint);
            if (await listener.StopAsync() is { } reason)
                LogBroken(endpoint, reason);
        }

        ImmutableDictionary<IPEndPoint, string> problems = [];
        foreach (var endpoint in desired.Where(endpoint => !_listeners.ContainsKey(endpoint)))
        {
            if (TryBind(endpoint, ct) is { } problem)
                problems = problems.Add(endpoint, problem);
        }

        Volatile.Write(ref _problems, problems);
        Bound = [.. _listeners.Values.Select(listener => listener.Endpoint)];
    }

    private string? TryBind(IPEndPoint endpoint, CancellationToken ct)
    {
        try
        {
            _listeners.Add(endpoint, Listener.Start(endpoint, _resolver, _forwards, Counters, _time, ct));
            return null;
        }
        catch (SocketException ex)
        {
            var problem = $"DNS cannot listen on {endpoint}: {ex.Message}. Check which process uses the port: ss -lnup";
            if (!Problems.ContainsKey(endpoint))
                LogProblem(problem);
            return problem;
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Problem}")]
    partial void LogProblem(string problem);

    [LoggerMessage(LogLevel.Warning, "The DNS listener on {Endpoint} failed; restarting it: {Reason}")]
    partial void LogBroken(IPEndPoint endpoint, string reason);

    /// <summary>A bound address with its UDP and TCP loops.</summary>
    private sealed class Listener
    {
        private readonly DnsSocket _socket;
        private readonly CancellationTokenSource _stop;
        private readonly Task _loops;

        private Listener(DnsSocket socket, CancellationTokenSource stop, Task loops)
        {
            _socket = socket;
            _stop = stop;
            _loops = loops;
        }

        // If only one loop has failed, both are closed and bound again.
        public Task Ended => _loops;

        public IPEndPoint Endpoint => (IPEndPoint)_socket.Udp.LocalEndPoint!;

        public static Listener Start(
            IPEndPoint endpoint,
            DnsQueryHandler resolver,
            PendingUpstreamQueries forwards,
            DnsCounters counters,
            TimeProvider time,
            CancellationToken ct
        )
        {
            var socket = DnsSocket.Bind(endpoint);
            var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
            var udp = new UdpQueryListener(socket.Udp, resolver, forwards, counters).RunAsync(stop.Token);
            var tcp = new TcpQueryListener(socket.Tcp, resolver, counters, time).RunAsync(stop.Token);
            return new Listener(socket, stop, RunBothAsync(udp, tcp, stop));
        }

        /// <returns>The reason if it had already ended by itself, else null.</returns>
        public async Task<string?> StopAsync()
        {
            await _stop.CancelAsync();
            try
            {
                await _loops;
                return null;
            }
            catch (OperationCanceledException)
            {
                return null;
            }
            catch (SocketException ex)
            {
                return ex.Message;
            }
            finally
            {
                _socket.Dispose();
                _stop.Dispose();
            }
        }

        private static async Task RunBothAsync(Task udp, Task tcp, CancellationTokenSource stop)
        {
            await Task.WhenAny(udp, tcp);
            await stop.CancelAsync();
            await Task.WhenAll(udp, tcp);
        }
    }
}

/// <summary>The settings of the node's DNS server.</summary>
/// <param name="Loopback">
/// Address on which the host itself can query; null for none. Failing to bind it is only a warning.
/// </param>
/// <param name="ResolvConfPath">The file that lists the upstream resolvers; read again when it changes.</param>
internal sealed record DnsSettings(IPEndPoint? Loopback, string ResolvConfPath)
{
    public const int StandardPort = 53;

    public static DnsSettings Default { get; } = new(new IPEndPoint(IPAddress.Loopback, 5300), "/etc/resolv.conf");
}
