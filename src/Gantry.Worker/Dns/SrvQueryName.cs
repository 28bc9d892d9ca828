using System.Globalization;
using Gantry.Model.Networks;

namespace Gantry.Worker.Dns;

/// <summary>
/// A name that asks for ports of a service, <c>_http._tcp.web</c>: first the port's name or number, then its protocol.
/// Kubernetes and Docker Swarm have the same form.
/// </summary>
/// <param name="Port">Null in <c>_tcp.web</c>, which exists only because there are names below it.</param>
/// <param name="Host">Any name of a service or replica.</param>
internal readonly record struct SrvQueryName(string? Port, string Protocol, string Host)
{
    private static readonly string[] Protocols = ["tcp", "udp", "sctp"];

    /// <returns>Null for any other name.</returns>
    public static SrvQueryName? Parse(string name) =>
        !name.StartsWith('_')
            ? null
            : name.Split('.', 3) switch
            {
                [['_', .. var port], ['_', .. var protocol], var host] when Protocols.Contains(protocol) =>
                    new SrvQueryName(port, protocol, host),
                [['_', .. var protocol], _, ..] when Protocols.Contains(protocol) => new SrvQueryName(
                    null,
                    protocol,
                    name[(protocol.Length + 2)..]
                ),
                _ => null,
            };

    /// <returns>One record for each target and port that was asked for.</returns>
    public List<SrvRecord> GetMatchingRecords(IReadOnlyList<NameTarget> targets)
    {
        var (requested, protocol) = (Port, Protocol);
        return BuildRecords(targets, port =>
            port.Protocol == protocol
            && (
                string.Equals(port.Name, requested, StringComparison.OrdinalIgnoreCase)
                || port.Port.ToString(CultureInfo.InvariantCulture) == requested
            )
        );
    }

    /// <summary>A question with the plain name of a service asks for all its ports, as with Consul.</summary>
    public static List<SrvRecord> GetAllRecords(IReadOnlyList<NameTarget> targets) =>
        BuildRecords(targets, static _ => true);

    private static List<SrvRecord> BuildRecords(
        IReadOnlyList<NameTarget> targets,
        Func<ContainerPort, bool> isWanted
    ) =>
        [
            .. (
                from target in targets
                let host = target.HostName
                where DnsNameEncoder.CanEncode(host)
                from port in target.Service.Ports
                where isWanted(port)
                select new SrvRecord(port.Port, host, target.Address)
            ).Distinct(),
        ];
}
