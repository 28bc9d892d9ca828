using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>
/// A container of this node whose address alone is not enough to answer its queries, or those of others: it is on more
/// than one network, on one that is internal, that another stack owns or that has the same range on all nodes, or has a
/// health check or its own DNS servers. The engine's resolver queries us from inside the container, so we see only the
/// address that its routes choose towards our gateway address, and must look up its other networks by it.
/// </summary>
/// <param name="Addresses">All addresses of the container; any of them identifies it.</param>
/// <param name="Networks">
/// Ids of the container's networks, the preferred first: the first that has an address for a name answers.
/// </param>
internal sealed record DnsClientContainer(IReadOnlyList<IPAddress> Addresses, IReadOnlyList<string> Networks)
{
    /// <summary>DNS servers for names that we do not know, in order of preference. Empty uses the node's.</summary>
    public IReadOnlyList<IPEndPoint> Servers { get; init; } = [];

    /// <summary>
    /// The container's stack, whose services take precedence over others with the same name. If null, no stack takes
    /// precedence.
    /// </summary>
    public string? Stack { get; init; }

    /// <summary>
    /// The container's service in <see cref="Stack"/>, whose names resolve to the container itself while no replica is
    /// ready. Null if unknown.
    /// </summary>
    public string? Service { get; init; }
}
