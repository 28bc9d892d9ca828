using System.Threading.Channels;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Networking;

/// <summary>
/// Applies the manager's DNS names and published ports to this node. Only the newest update is applied. If a local
/// process already listens on a port, the process keeps it until it stops listening.
/// </summary>
/// <param name="published">Updated once the kernel has the rules.</param>
/// <param name="onUpdated">Called with the full state after every change, to store it in the worker's memory.</param>
internal sealed partial class ServiceDiscoveryReconciler(
    DnsServer dns,
    IHostNetwork host,
    IPortRules ports,
    PublishedBackendAddresses published,
    Action<ServiceDiscoveryState> onUpdated,
    TimeProvider time,
    ILogger<ServiceDiscoveryReconciler> log
) : BackgroundService
{
    /// <summary>
    /// Interval for repairing rules: a restarting engine flushes the rules of others, and people do too.
    /// </summary>
    private static readonly TimeSpan RepairInterval = TimeSpan.FromSeconds(3);

    /// <summary>A port that a process occupied is published at most this long after the process ends.</summary>
    private static readonly TimeSpan PortRetryInterval = TimeSpan.FromSeconds(2);

    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite }
    );

    // The session and the tasks update the routes from their own loops.
    private readonly Lock _lock = new();
    private IReadOnlyList<DnsClientContainer>? _clients;
    private IReadOnlyDictionary<string, ExternalNetworkSubnet>? _external;
    private AppliedMeshConfig? _mesh;
    private AppliedMeshConfig? _assumedMesh;
    private volatile ServiceDiscoveryState? _state;
    private volatile string? _problem;
    private volatile bool _ownsRules;
    private volatile bool _usesFallbacks;
    private volatile IReadOnlyList<ConflictingPort>? _conflicts;
    private readonly ChangeSignal _heldChanged = new();
    private readonly ChangeSignal _applied = new();
    private readonly LeavingBackends _leaving = new(host, time);
    private long _version;
    private long _appliedVersion;

    // Routed ports stay ours, even if a process starts to listen on one later. Null means that the kernel must be
    // queried, because the previous process may have left routes or the last attempt failed.
    private IReadOnlySet<PublishedPortKey>? _ours;

    private long _dueSince = time.GetTimestamp();

    /// <summary>Why published ports could not be updated; null if they are up to date.</summary>
    public string? Problem => _problem;

    /// <summary>Why none of the rules could be applied; null if they were.</summary>
    public string? Failure { get; private set; }

    /// <summary>When packet rules were last repaired after another process changed them, or null if never.</summary>
    public DateTimeOffset? RepairedAt { get; private set; }

    /// <summary>The networks of this node, with the services on them.</summary>
    public IReadOnlyList<AssignedNetwork> Networks => _state?.Networks ?? [];

    /// <summary>Ports that are left to other processes; null before the first check.</summary>
    public IReadOnlyList<ConflictingPort>? Held => _conflicts;

    /// <summary>Completes at the next change of <see cref="Held"/>.</summary>
    public Task HeldChange => _heldChanged.Next;

    /// <summary>
    /// Loads the routes that the previous process stored, so that DNS works before the manager is reached.
    /// </summary>
    /// <param name="assumedMesh">Lets the names of other nodes' containers resolve until the mesh is applied.</param>
    public void Restore(ServiceDiscoveryState state, AppliedMeshConfig? assumedMesh = null)
    {
        _assumedMesh = assumedMesh;
        Become(state, isNews: false);
    }

    /// <summary>Gives the kernel the routes of <see cref="Restore"/>, because no manager will send newer ones soon.</summary>
    public void ApplyRestored()
    {
        if (_state is null)
            return;
        _ownsRules = true;
        _changed.Writer.TryWrite(true);
    }

    /// <summary>The newest version of the manager's assignments whose names and routes are in effect.</summary>
    public long AppliedVersion => Interlocked.Read(ref _appliedVersion);

    /// <summary>Completes at the next change of <see cref="AppliedVersion"/>.</summary>
    public Task AppliedChange => _applied.Next;

    /// <summary>Applies changes to the networks, routes and mesh.</summary>
    public void Follow(Assignments assignments)
    {
        var (networks, routes, version) = (assignments.Networks, assignments.Routes, assignments.Version);
        lock (_lock)
        {
            var isUpToDate = _appliedVersion == _version;
            _version = version;
            if (networks is null && routes is null && assignments.Mesh is null)
            {
                if (isUpToDate)
                    Acknowledge(version);
                return;
            }

            _ownsRules = true;
            var state = _state ?? ServiceDiscoveryState.None;
            Become(
                new ServiceDiscoveryState(
                    networks is null ? state.Networks : WithExternalSubnets(MergeNetworkUpdates(networks, state)),
                    routes ?? state.Routes,
                    _clients ?? state.Clients
                )
                {
                    Mesh = assignments.Mesh ?? state.Mesh,
                    DownPeers = assignments.Mesh is { } mesh
                        ? DownPeerView.Update(state.DownPeers, state.Networks, mesh)
                        : state.DownPeers,
                },
                isNews: true
            );
        }
    }

    /// <summary>
    /// Updates the node's containers: DNS answers depend on the client, and each new container adds a port to its
    /// bridge.
    /// </summary>
    public void Follow(IReadOnlyList<DnsClientContainer> clients)
    {
        lock (_lock)
        {
            _clients = clients;
            if (_state is { } state && !state.HasClients(clients))
                Become(state with { Clients = clients }, isNews: true);
        }

        _changed.Writer.TryWrite(true);
    }

    /// <summary>Updates the ranges of external networks, which only the engine knows.</summary>
    public void Follow(IReadOnlyDictionary<string, ExternalNetworkSubnet> external)
    {
        lock (_lock)
        {
            _external = external;
            if (_state is { } state)
                Become(state with { Networks = WithExternalSubnets(state.Networks) }, isNews: true);
        }
    }

    /// <summary>Updates which other nodes can be reached. Null means none.</summary>
    public void Follow(AppliedMeshConfig? mesh)
    {
        lock (_lock)
        {
            if (mesh == _mesh && _assumedMesh is null)
                return;
            (_mesh, _assumedMesh) = (mesh, null);
            if (_state is { } state)
                Become(state, isNews: false);
        }
    }

    /// <summary>Sets whether a service without a ready container is routed to those that were restarting.</summary>
    public void UseFallbacks(bool isOn)
    {
        lock (_lock)
        {
            if (isOn == _usesFallbacks)
                return;
            _usesFallbacks = isOn;
            if (_state is { } state)
                Become(state, isNews: false);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var ipv6 = new Ipv6PortForwarder(log);
        await using var recheck = time.CreateTimer(
            _ => _changed.Writer.TryWrite(true),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );

        // Rules outlive the process: until the manager sends an update, those of the previous process are right.
        await _changed.Reader.WaitToReadAsync(stoppingToken);
        var isDue = true;
        while (!stoppingToken.IsCancellationRequested)
        {
            // The kernel still has the previous process's rules, which are newer than its stored state if it was
            // killed. Do not change them while the manager may still send an update.
            if (_ownsRules)
            {
                var (state, version) = GetLatest();
                await ApplyAsync(SelectBackends(state), isDue, ipv6, stoppingToken);

                // Acknowledge even after a failure, so that other nodes do not wait for a node that cannot apply
                // updates.
                if (_leaving.HaveClientsConnecting())
                    recheck.Change(LeavingBackends.CheckInterval, Timeout.InfiniteTimeSpan);
                else
                    AcknowledgeApplied(state, version);
            }

            isDue = await WaitAsync(stoppingToken);
        }
    }

    private (ServiceDiscoveryState Known, long Version) GetLatest()
    {
        lock (_lock)
            return (_state ?? ServiceDiscoveryState.None, _version);
    }

    // If newer messages left the state unchanged, acknowledge the newest version, because no later pass would do so.
    private void AcknowledgeApplied(ServiceDiscoveryState state, long version)
    {
        lock (_lock)
            Acknowledge(ReferenceEquals(state, _state ?? ServiceDiscoveryState.None) ? _version : version);
    }

    private void Acknowledge(long version)
    {
        if (Interlocked.Exchange(ref _appliedVersion, version) != version)
            _applied.Raise();
    }

    /// <param name="isDue">Whether to compare with the kernel's rules, which others may have changed.</param>
    private async Task ApplyAsync(ServiceDiscoveryState state, bool isDue, Ipv6PortForwarder ipv6, CancellationToken ct)
    {
        string? problem;
        isDue |= _ours is null;
        try
        {
            var result = await ReadAsync(state, ipv6, ct);
            LogConflicts(result.Held);
            _ours = null;
            if (!isDue)
                await ports.FollowAsync(result.Routes, ct);
            else if (await ports.ApplyAsync(result.Routes, ct) == PortRouteApplyResult.Repaired)
                RepairedAt = time.GetUtcNow();
            _leaving.Follow(result.Routes, _mesh);
            _ours = result.Routes.Routes.Select(r => r.Key).ToHashSet();
            ipv6.Listen(
                _ours
                    .Where(port => host.SupportsIpv6 && port is { HostIp: null, Protocol: PortProtocol.Tcp })
                    .Select(port => port.Port)
                    .ToHashSet()
            );
            Failure = null;
            published.Set(
                result
                    .Routes.Backends.Select(b => $"{b}")
                    .Except(GetPublishedAddresses(result.Held, state.Routes))
                    .ToHashSet()
            );
            problem = string.Join(' ', result.Problems.Append(ports.Ipv6Problem).OfType<string>())
                is { Length: > 0 } all
                ? all
                : null;
        }
        catch (Exception ex) when (ex is NetworkingException or ArgumentException)
        {
            problem = Failure = ex.Message;
        }

        if (problem is not null && problem != _problem)
            LogFailed(problem);
        _problem = problem;
    }

    private async Task<PortRouteMappingResult> ReadAsync(
        ServiceDiscoveryState state,
        Ipv6PortForwarder ipv6,
        CancellationToken ct
    )
    {
        var ours = _ours ?? await ports.ReadRoutedPortsAsync(ct);
        var mesh = _mesh;
        var routes = state.GetReachableRoutes(mesh);

        // A service may have taken the port while this node was alone. Its route would cut off all other nodes.
        var meshPort = mesh is { Plan.IsEncrypted: true }
            ? state.Mesh?.Nodes.FirstOrDefault(node => node.Range == $"{mesh.Plan.Own}")?.Port
            : null;
        string? FindMesh(PortRoute route) =>
            route.Protocol == PortProtocol.Udp && route.Port == meshPort ? "Gantry's mesh" : null;
        var result = PortRouteMappingResult.Create(routes, state.Networks, FindMesh);
        if (!result.Routes.Routes.All(r => ours.Contains(r.Key)))
        {
            var listening = await host.ReadListeningPortsAsync(ct);
            result = PortRouteMappingResult.Create(routes, state.Networks, route =>
                FindMesh(route)
                ?? (
                    ours.Contains(route.Key)
                        ? null
                        : listening
                            .FindHolder(route.HostIp, route.Port, route.Protocol, [.. dns.Bound, .. ipv6.Bound])
                            ?.Format()
                )
            );
        }

        return result with
        {
            Routes = result.Routes with
            {
                Mesh = mesh is null
                    ? null
                    : MeshFirewallRules.Build(mesh, state.Networks, state.Clients) with
                    {
                        Refused = DownPeerView.FindMisdirected(state.DownPeers, state.Networks, mesh.Plan),
                    },
                Virtual = ServiceVirtualAddresses.Build(state.Networks, state.Clients, mesh),
                Closed = InternalNetworkSubnets.Build(state.Networks, state.Clients),
                Bridges = BridgeSubnet.FromNetworks(state.Networks),
                Ipv6 = DesiredIpv6Networks.Build(state.Networks, state.Clients, mesh),
            },
        };
    }

    // A container counts as published once all ports of its service route to it.
    private static IEnumerable<string> GetPublishedAddresses(
        IReadOnlyList<ConflictingPort> conflicts,
        IReadOnlyList<AssignedPortRoute> routes
    ) =>
        from port in conflicts
        from route in routes
        where route.Stack == port.Stack && route.Service == port.Service
        from backend in route.Backends
        select backend.Address;

    private void LogConflicts(IReadOnlyList<ConflictingPort> conflicts)
    {
        var isNews = _conflicts is not { } before || !before.SequenceEqual(conflicts);
        _conflicts = conflicts;
        if (isNews)
            _heldChanged.Raise();
    }

    /// <returns>True if it is time to compare with the kernel; false if there is an update.</returns>
    private async Task<bool> WaitAsync(CancellationToken ct)
    {
        var remaining =
            (_conflicts is { Count: > 0 } ? PortRetryInterval : RepairInterval) - time.GetElapsedTime(_dueSince);
        if (remaining > TimeSpan.Zero)
        {
            using var timeoutCts = new CancellationTokenSource(remaining, time);
            using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
            try
            {
                await _changed.Reader.ReadAsync(linkedCts.Token);
                return false;
            }
            catch (OperationCanceledException) when (timeoutCts.IsCancellationRequested && !ct.IsCancellationRequested)
            {
                // Time to compare.
            }
        }

        // Also if there is nothing to compare yet, so that the next check is one period away.
        _dueSince = time.GetTimestamp();
        return true;
    }

    private ServiceDiscoveryState SelectBackends(ServiceDiscoveryState state) =>
        _usesFallbacks ? state.WithFallbacks() : state;

    private void Become(ServiceDiscoveryState state, bool isNews)
    {
        _state = state;
        dns.Names = SelectBackends(state).BuildNameTable(_mesh ?? _assumedMesh);
        host.ServeDns(dns, state.Resolvers);
        _changed.Writer.TryWrite(true);
        if (isNews)
            onUpdated(state);
    }

    private static List<AssignedNetwork> MergeNetworkUpdates(
        IReadOnlyList<AssignedNetwork> networks,
        ServiceDiscoveryState state
    ) => [.. networks.Select(n => n.ApplyTo(state.Networks.FirstOrDefault(k => k.Spec.Name == n.Spec.Name)))];

    // Until the engine was queried, the ranges known to the previous process still apply.
    private List<AssignedNetwork> WithExternalSubnets(IReadOnlyList<AssignedNetwork> networks)
    {
        var external = _external
            ?? (_state?.Networks ?? [])
                .Where(n => n is { Spec.External: true, Subnet: not null, Gateway: not null })
                .ToDictionary(
                    n => n.Spec.Name,
                    n => new ExternalNetworkSubnet(n.Subnet ?? "", n.Gateway ?? "", n.Spec.Internal)
                );
        return [.. networks.Select(n => n.Spec.External ? WithSubnet(n, external.GetValueOrDefault(n.Spec.Name)) : n)];

        static AssignedNetwork WithSubnet(AssignedNetwork network, ExternalNetworkSubnet? found) =>
            network with
            {
                Subnet = found?.Subnet,
                Gateway = found?.Gateway,
                Spec = network.Spec with { Internal = found?.IsInternal ?? false },
            };
    }

    [LoggerMessage(LogLevel.Error, "Could not update the published ports: {Reason}")]
    private partial void LogFailed(string reason);
}
