using System.Net;
using System.Net.Sockets;
using Gantry.Model.Tasks;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Probes;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Platform;

/// <summary>The network of this machine: nftables, WireGuard and connection tracking.</summary>
internal sealed class LinuxHostNetwork(TimeProvider time, ILoggerFactory logs) : IHostNetwork
{
    private readonly InterfaceAddressCache _addresses = new(time);

    public bool SupportsIpv6 => Socket.OSSupportsIPv6;

    public IPortRules CreatePortRules(string suffix) =>
        new PortRouteReconciler(suffix, logs.CreateLogger<PortRouteReconciler>());

    public Task FilterPortAsync(IPEndPoint listener, IReadOnlyCollection<IPAddress>? clients, CancellationToken ct) =>
        Nftables.ChangeAsync(PortFilterScript.Format(listener, clients), ct);

    public Task<WireGuardKey?> LoadMeshKeyAsync(string folder, int port, CancellationToken ct) =>
        WireGuardKey.LoadAsync(folder, port, ct);

    public IMeshInterface CreateMeshInterface(string name, WireGuardKey? key) => new MeshInterface(name, key, time);

    public void ServeDns(DnsServer server, IReadOnlySet<IPEndPoint> addresses) => server.Listen(addresses);

    public IReadOnlyList<string> ListAddresses() => _addresses.Read();

    public IReadOnlyList<string> ListRanges() => UsedSubnetDetector.GetInterfaceRanges();

    public Task<ListeningPorts> ReadListeningPortsAsync(CancellationToken ct) => ListeningPorts.ReadAsync(ct);

    public int CountConnections(int pid) => InboundConnectionCounter.Count(pid);

    public bool IsListening(int pid) => InboundConnectionCounter.ListPorts(pid).Count > 0;

    public TaskPorts? ReadPorts(int pid, IReadOnlyCollection<int> wanted) =>
        InboundConnectionCounter.ReadPorts(pid, wanted);

    public Task<bool> AnswersHttpAsync(int pid, string address, IReadOnlyList<int> served, CancellationToken ct) =>
        HttpLivenessProbe.AnswersAsync(address, InboundConnectionCounter.ListPorts(pid), served, time, ct);

    public bool ForgetEndedConnections(IEnumerable<TaskAddress> container) => ConntrackTable.ForgetEnded(container);

    public bool IsAnyConnecting(IReadOnlySet<IPAddress> containers) => ConntrackTable.IsAnyConnecting(containers);

    public void ForgetConnecting(IReadOnlySet<IPAddress> containers) => ConntrackTable.ForgetConnecting(containers);
}
