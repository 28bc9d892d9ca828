using System.Net;
using Gantry.Model.Networks;

namespace Gantry.Worker.Dns;

/// <summary>
/// Tells whether a container asks for the name of the service whose only replica it is. That name resolves to the container
/// itself, so that a program can listen on it, as with Compose.
/// </summary>
internal interface IOwnNameSource
{
    /// <summary>Thread-safe.</summary>
    /// <returns>Null if the name is not the client's own.</returns>
    OwnName? FindOwnName(string name, IPAddress client);
}

/// <param name="Addresses">Empty while the only replica starts: the client may be that container.</param>
internal sealed record OwnName(string Stack, string Service, IReadOnlyList<IPAddress> Addresses)
{
    // Without a reply the client asks again.
    public DnsDecision Decide(ushort recordType)
    {
        if (Addresses.Count == 0)
            return new DnsDecision.Drop(AwaitsClient: true);

        var service = new DnsServiceEntry(Stack, Service, [], []);
        var targets = Addresses
            .Where(address => address.IsIpv6() == (recordType == RecordType.Aaaa))
            .Select(address => new NameTarget(service, Slot: null, address))
            .ToList();
        return targets.Count > 0
            ? new DnsDecision.Addresses(targets)
            : new DnsDecision.EmptyReply(ResponseCode.NoError);
    }
}
