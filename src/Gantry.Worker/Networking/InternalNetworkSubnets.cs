using System.Net;
using Gantry.Wire;
using Gantry.Worker.Dns;

namespace Gantry.Worker.Networking;

/// <summary>The subnets of an internal network.</summary>
/// <param name="Own">The network's subnet on this node.</param>
/// <param name="Parts">The network's subnets on all nodes, this one included.</param>
internal sealed record InternalNetworkSubnets(IPNetwork Own, IReadOnlyList<string> Parts)
{
    private const string Anywhere = "0.0.0.0/0";

    /// <summary>
    /// The CIDR ranges that containers may reach through their other networks. The engine does not treat this network
    /// as internal, so it may put their default route on it.
    /// </summary>
    public IReadOnlyList<(IPAddress From, string To)> Exits { get; init; } = [];

    /// <summary>Whether one of its services is on another network too.</summary>
    public bool MayHaveExits { get; init; }

    public static IReadOnlyList<InternalNetworkSubnets> Build(
        IReadOnlyList<AssignedNetwork> networks,
        IReadOnlyList<DnsClientContainer> clients
    ) =>
        [
            .. networks
                .Where(n => n is { Spec: { Internal: true, SpansNodes: true }, Subnet: not null })
                .Select(n => Build(n, networks, clients)),
        ];

    private static InternalNetworkSubnets Build(
        AssignedNetwork network,
        IReadOnlyList<AssignedNetwork> networks,
        IReadOnlyList<DnsClientContainer> clients
    )
    {
        var own = IPNetwork.Parse(network.Subnet ?? "");
        var others = networks.Where(n => n.Spec.Name != network.Spec.Name && n.Subnet is not null).ToList();
        return new InternalNetworkSubnets(own, GetSubnets(network))
        {
            Exits =
            [
                .. from client in clients
                from address in client.Addresses.Where(own.Contains)
                let additional = others.Where(n => client.Networks.Contains(n.Spec.Name)).ToList()
                from range in additional.Exists(n => !n.Spec.Internal)
                    ? [Anywhere]
                    : additional.Where(n => n.Spec.SpansNodes).SelectMany(GetSubnets)
                select (address, range),
            ],
            MayHaveExits = others
                .SelectMany(n => n.Services ?? [])
                .IntersectBy((network.Services ?? []).Select(s => (s.Stack, s.Service)), s => (s.Stack, s.Service))
                .Any(),
        };
    }

    private static IReadOnlyList<string> GetSubnets(AssignedNetwork network) =>
        network.Parts.Count > 0 ? network.Parts : [network.Subnet ?? ""];
}
