using System.Net;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>A TCP connection or UDP flow in the kernel's connection tracking.</summary>
/// <param name="Destination">The address to which the client sends.</param>
/// <param name="Answering">
/// The address that replies: the backend if the flow was translated, else the destination itself.
/// </param>
/// <param name="Reply">
/// The kernel's raw bytes for the direction of the answers; they identify the flow when it is deleted. Those of the
/// client's direction would not: a client may have opened a new flow from the same port to another backend meanwhile.
/// </param>
internal sealed record NetworkFlow(
    PortProtocol Protocol,
    IPEndPoint Destination,
    IPEndPoint Answering,
    uint Mark,
    byte[] Reply
)
{
    /// <summary>Whether both sides have closed a TCP connection.</summary>
    public bool HasEnded { get; init; }

    /// <summary>Whether a TCP connection was asked for and not answered yet.</summary>
    public bool IsUnanswered { get; init; }

    /// <summary>Whether the flow goes through one of Gantry's published ports or virtual addresses.</summary>
    public bool IsRouted => (Mark & NftablesScriptBuilder.Mark) != 0;

    /// <summary>Whether Gantry has routed it to one of the containers, which has not answered yet.</summary>
    public bool IsConnectingTo(IReadOnlySet<IPAddress> containers) =>
        IsRouted && IsUnanswered && containers.Contains(Answering.Address);

    /// <summary>
    /// Whether the UDP flow over IPv4 goes to a different place than a new flow would. Rules apply only to a flow's
    /// first packet, and a UDP flow ends only by silence, so a client that keeps sending would stay with a dead
    /// replica, or with no backend if it started before the port was published. Pure.
    /// </summary>
    /// <param name="isLocal">Whether an address belongs to this host.</param>
    public bool IsStale(DesiredNftablesRuleset ruleset, Func<IPAddress, bool> isLocal)
    {
        var route = ruleset
            .Routes.Where(r => r.Protocol == PortProtocol.Udp && r.Port == Destination.Port)
            .OrderBy(r => r.HostIp is null)
            .FirstOrDefault(r => r.HostIp is null || r.HostIp.Equals(Destination.Address));

        // A service that is removed and deployed again may get the same address.
        if ((Mark & ServiceVirtualAddresses.Mark) != 0)
            return ruleset.Virtual.All.FirstOrDefault(v => v.Address.Equals(Destination.Address)) is { } service
                ? !service.Backends.Contains(Answering.Address)
                : IsInCluster(ruleset);

        // Between nodes, containers call each other directly.
        if (IsRouted && Answering.Equals(Destination))
            return false;

        if (IsRouted)
            return IsInCluster(ruleset) && route?.Backends.Contains(Answering) != true;
        return route is { Backends.Count: > 0 } && Answering.Equals(Destination) && isLocal(Destination.Address);
    }

    // Other Gantry servers on this machine use the same mark.
    private bool IsInCluster(DesiredNftablesRuleset ruleset) =>
        ruleset.ContainerSubnets.Any(s => s.Contains(Answering.Address))
        || ruleset
            .Mesh?.Plan.Others.SelectMany(MeshConfig.GetRanges)
            .Any(range => IPNetwork.Parse(range).Contains(Answering.Address)) == true;
}
