using System.Net;
using Gantry.Model.Tasks;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Testing.Machine;

/// <summary>The kernel as task runners see it: each container listens on every port. It has no rules and no mesh.</summary>
internal sealed class ScriptedHostNetwork : IHostNetwork
{
    /// <summary>Open connections to each container.</summary>
    public int Connections { get; set; }

    /// <summary>Whether a client's first packet is on its way to a container.</summary>
    public bool IsSomebodyConnecting { get; set; }

    public bool SupportsIpv6 => false;

    public int CountConnections(int pid) => Connections;

    public bool IsListening(int pid) => true;

    public TaskPorts? ReadPorts(int pid, IReadOnlyCollection<int> wanted) => new() { Listening = [.. wanted] };

    public Task<bool> AnswersHttpAsync(int pid, string address, IReadOnlyList<int> served, CancellationToken ct) =>
        Task.FromResult(false);

    public bool ForgetEndedConnections(IEnumerable<TaskAddress> container) => IsSomebodyConnecting;

    public bool IsAnyConnecting(IReadOnlySet<IPAddress> containers) => IsSomebodyConnecting;

    public void ForgetConnecting(IReadOnlySet<IPAddress> containers) { }

    public IReadOnlyList<string> ListAddresses() => [];

    public IReadOnlyList<string> ListRanges() => [];

    public Task<ListeningPorts> ReadListeningPortsAsync(CancellationToken ct) => throw new NotSupportedException();

    public IPortRules CreatePortRules(string suffix) => throw new NotSupportedException();

    public Task FilterPortAsync(IPEndPoint listener, IReadOnlyCollection<IPAddress>? clients, CancellationToken ct) =>
        throw new NotSupportedException();

    public Task<WireGuardKey?> LoadMeshKeyAsync(string folder, int port, CancellationToken ct) =>
        throw new NotSupportedException();

    public IMeshInterface CreateMeshInterface(string name, WireGuardKey? key) => throw new NotSupportedException();

    public void ServeDns(DnsServer server, IReadOnlySet<IPEndPoint> addresses) => throw new NotSupportedException();
}
