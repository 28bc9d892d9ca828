using System.Net;
using Gantry.Model.Tasks;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>The network stack of a node's machine: Linux, or a simulation in tests.</summary>
/// <remarks>Members throw <see cref="NetworkingException"/> if a tool is missing or the kernel refuses.</remarks>
internal interface IHostNetwork
{
    bool SupportsIpv6 { get; }

    /// <param name="suffix">Distinguishes this cluster's rules from those of others on the machine.</param>
    IPortRules CreatePortRules(string suffix);

    /// <summary>Resets new TCP connections to a listener, unless they come from this machine or from one of the clients.</summary>
    /// <param name="clients">Null removes the filter.</param>
    Task FilterPortAsync(IPEndPoint listener, IReadOnlyCollection<IPAddress>? clients, CancellationToken ct);

    /// <inheritdoc cref="WireGuardKey.LoadAsync"/>
    Task<WireGuardKey?> LoadMeshKeyAsync(string folder, int port, CancellationToken ct);

    IMeshInterface CreateMeshInterface(string name, WireGuardKey? key);

    /// <summary>Lets the server answer the queries that are sent to exactly these addresses.</summary>
    void ServeDns(DnsServer server, IReadOnlySet<IPEndPoint> addresses);

    /// <inheritdoc cref="InterfaceAddressReader.Read"/>
    IReadOnlyList<string> ListAddresses();

    /// <summary>Returns the address ranges that the machine's interfaces use, in CIDR notation.</summary>
    IReadOnlyList<string> ListRanges();

    Task<ListeningPorts> ReadListeningPortsAsync(CancellationToken ct);

    /// <summary>Counts the connections that others have open to the container of this process.</summary>
    int CountConnections(int pid);

    /// <summary>Whether the container of this process listens on a TCP port that others can reach.</summary>
    bool IsListening(int pid);

    /// <summary>Returns those of the wanted ports on which the container of this process listens, and a few others.</summary>
    /// <returns>Null if the process cannot be seen.</returns>
    TaskPorts? ReadPorts(int pid, IReadOnlyCollection<int> wanted);

    /// <summary>Whether the container with this first process and address is a web server that still answers.</summary>
    /// <param name="served">The ports that clients are known to use.</param>
    Task<bool> AnswersHttpAsync(int pid, string address, IReadOnlyList<int> served, CancellationToken ct);

    /// <inheritdoc cref="ConntrackTable.ForgetEnded"/>
    bool ForgetEndedConnections(IEnumerable<TaskAddress> container);

    /// <inheritdoc cref="ConntrackTable.IsAnyConnecting"/>
    bool IsAnyConnecting(IReadOnlySet<IPAddress> containers);

    /// <inheritdoc cref="ConntrackTable.ForgetConnecting"/>
    void ForgetConnecting(IReadOnlySet<IPAddress> containers);
}
