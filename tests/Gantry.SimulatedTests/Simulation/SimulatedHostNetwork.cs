using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>A kernel that accepts all rules and remembers them. No packets flow between containers.</summary>
internal sealed class SimulatedHostNetwork(SimulatedSwitch network, string address, string procFolder)
    : IHostNetwork,
        IPortRules,
        IMeshInterface
{
    public DesiredNftablesRuleset Rules { get; private set; } = new([], []);

    /// <summary>The connections that clients hold to each container.</summary>
    public int Connections { get; set; }

    public bool AreContainersListening { get; set; } = true;

    /// <summary>The PIDs of single containers that do not listen.</summary>
    public ConcurrentDictionary<int, bool> ClosedProcesses { get; } = [];

    public bool DoContainersAnswerHttp { get; set; }

    /// <summary>Why the mesh cannot be set up; null if it can.</summary>
    public string? MeshFault { get; set; }

    public HashSet<string> MeshInterfaces { get; } = [];

    public string? InterfaceAddress { private get; init; }

    public bool IsInMesh { get; private set; }

    public int Mtu { get; private set; } = MeshMtuLimits.Max;

    public int MaxMtu { get; private set; }

    /// <summary>The largest packet that reaches a node through the mesh, by its name.</summary>
    public ConcurrentDictionary<string, int> PathLimits { get; } = [];

    public bool SupportsIpv6 => false;

    public string? Ipv6Problem => null;

    public IPortRules CreatePortRules(string suffix) => this;

    /// <summary>Who can connect to the replication port; null if everyone can.</summary>
    public IReadOnlyCollection<IPAddress>? PeerClients { get; private set; }

    /// <summary>Why no port can be filtered; null if one can.</summary>
    public string? FilterFault { get; set; }

    public Task FilterPortAsync(IPEndPoint listener, IReadOnlyCollection<IPAddress>? clients, CancellationToken ct)
    {
        if (FilterFault is { } fault)
            throw new NetworkingException(fault);
        PeerClients = clients;
        return Task.CompletedTask;
    }

    public Task<WireGuardKey?> LoadMeshKeyAsync(string folder, int port, CancellationToken ct)
    {
        var key = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(address)));
        return Task.FromResult<WireGuardKey?>(new(key, new WireGuardIdentity(key, port)));
    }

    public IMeshInterface CreateMeshInterface(string name, WireGuardKey? key)
    {
        MeshInterfaces.Add(name);
        return this;
    }

    /// <summary>It listens only on the loopback address of the node's settings.</summary>
    public DnsServer? Dns { get; private set; }

    public void ServeDns(DnsServer server, IReadOnlySet<IPEndPoint> addresses) => Dns = server;

    public IReadOnlyList<string> ListAddresses() => [InterfaceAddress ?? address];

    public IReadOnlyList<string> ListRanges() => [$"{address}/32"];

    public Task<ListeningPorts> ReadListeningPortsAsync(CancellationToken ct) =>
        ListeningPorts.ReadAsync(procFolder, ct);

    public int CountConnections(int pid) => Connections;

    public bool IsListening(int pid) => AreContainersListening && !ClosedProcesses.ContainsKey(pid);

    /// <summary>The ports of processes, by PID. Any other listens on whichever port is asked for.</summary>
    public ConcurrentDictionary<int, TaskPorts> Ports { get; } = [];

    public TaskPorts? ReadPorts(int pid, IReadOnlyCollection<int> wanted) =>
        IsListening(pid) ? Ports.GetValueOrDefault(pid) ?? new() { Listening = [.. wanted] } : new TaskPorts();

    public Task<bool> AnswersHttpAsync(int pid, string container, IReadOnlyList<int> served, CancellationToken ct) =>
        Task.FromResult(DoContainersAnswerHttp);

    public bool ForgetEndedConnections(IEnumerable<TaskAddress> container) => false;

    public bool IsAnyConnecting(IReadOnlySet<IPAddress> containers) => false;

    public void ForgetConnecting(IReadOnlySet<IPAddress> containers) { }

    public Task<PortRouteApplyResult> ApplyAsync(DesiredNftablesRuleset assigned, CancellationToken ct)
    {
        Rules = assigned;
        return Task.FromResult(PortRouteApplyResult.Applied);
    }

    public Task FollowAsync(DesiredNftablesRuleset assigned, CancellationToken ct) => ApplyAsync(assigned, ct);

    public Task<IReadOnlySet<PublishedPortKey>> ReadRoutedPortsAsync(CancellationToken ct) =>
        Task.FromResult<IReadOnlySet<PublishedPortKey>>(Rules.Routes.Select(route => route.Key).ToHashSet());

    public Task<IReadOnlyDictionary<string, IReadOnlyList<string>>> ReadVirtualTargetsAsync(CancellationToken ct) =>
        Task.FromResult<IReadOnlyDictionary<string, IReadOnlyList<string>>>(
            Rules.Virtual.All.ToDictionary(
                service => $"{service.Address}",
                IReadOnlyList<string> (service) =>
                    [.. service.Backends.Select(backend => $"{backend}").Order(StringComparer.Ordinal)]
            )
        );

    public Task<string> ResolveNameAsync(MeshConfig config, CancellationToken ct) => Task.FromResult("gantry0");

    public Task<bool> ApplyAsync(MeshConfig config, CancellationToken ct)
    {
        if (MeshFault is { } fault)
            throw new NetworkingException(fault);
        (IsInMesh, MaxMtu) = (true, config.MaxMtu);
        return Task.FromResult(false);
    }

    public Task RemoveAsync(CancellationToken ct)
    {
        IsInMesh = false;
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<string>> ShareSubnetsAsync(IReadOnlySet<string?> shared, CancellationToken ct) =>
        Task.FromResult(ListRanges());

    public Task SetMtuAsync(int bytes, CancellationToken ct) => Task.FromResult(Mtu = bytes);

    public Task<double?> PingAsync(MeshNode node, int bytes, TimeSpan timeout, CancellationToken ct)
    {
        var arrives =
            network.CanReach(address, node.Address)
            && bytes <= Math.Min(Mtu, PathLimits.GetValueOrDefault(node.Name, Mtu));
        return Task.FromResult<double?>(arrives ? 1 : null);
    }

    public Task ServeStaleVolumesAsync(MeshConfig? config) => Task.FromResult(network.ServedMeshes[address] = config);

    public Task<IReadOnlyList<StaleVolume>> AskForStaleVolumesAsync(MeshNode node, CancellationToken ct)
    {
        var mesh = network.CanReach(address, node.Address)
            ? network.ServedMeshes.GetValueOrDefault(node.Address)
            : null;
        return Task.FromResult(mesh?.Others.FirstOrDefault(other => other.Address == address)?.StaleVolumes ?? []);
    }

    public Task<IReadOnlyList<MeshPeer>> ReadPeersAsync(AppliedMeshConfig mesh, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<MeshPeer>>([
            .. mesh.Plan.Others.Select(node => new MeshPeer(
                node.Name,
                node.Address,
                LastHandshake: null,
                ReceivedBytes: 0,
                SentBytes: 0,
                RoundTripMilliseconds: null,
                Mtu
            )),
        ]);
}
