using System.Net;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Provisioning;

namespace Gantry.Nodes.Settings;

/// <summary>Settings of a worker, whether standalone or inside a server.</summary>
/// <param name="Advertise">Address or name at which others reach this machine.</param>
/// <param name="Name">The preferred name of the node.</param>
/// <param name="MeshPort">UDP port on which other nodes reach this one through WireGuard.</param>
internal sealed record WorkerSettings(
    string DataDirectory,
    EngineAddress Engine,
    string Advertise,
    string Name,
    IPEndPoint? DnsListen,
    int MeshPort
)
{
    public ProvisioningSettings Provisioning { get; init; } = new(DataDirectory);

    public LogRetention LogRetention { get; init; } = LogRetention.Default;

    public IngressListenerSettings Ingress { get; init; } = new(null, null);

    /// <summary>Whether <see cref="Advertise"/> was detected rather than configured.</summary>
    public bool IsAdvertiseDetected { get; init; }
}
