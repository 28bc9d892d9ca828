using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;

namespace Gantry.Worker.Networking;

/// <summary>The IPv6 side of one network on this node, with its nftables rules.</summary>
/// <param name="Ipv4Subnet">The network's IPv4 subnet, which identifies its bridge.</param>
internal sealed record Ipv6Network(IPNetwork Subnet, IPNetwork Ipv4Subnet, IReadOnlyList<ServiceVirtualAddress> Virtual)
{
    /// <summary>The parts of the subnet that are on other nodes.</summary>
    public IReadOnlyList<(IPNetwork Block, MeshNode Node)> Remote { get; init; } = [];

    /// <summary>
    /// For an internal network, the containers that have external access on another network, as in
    /// <see cref="InternalNetworkSubnets.Exits"/>.
    /// </summary>
    public IReadOnlyList<IPAddress>? Exits { get; init; }

    /// <summary>Whether the file asks the engine to let others call its containers by their addresses.</summary>
    public bool IsRouted { get; init; }

    /// <summary>
    /// The addresses that containers look for on their bridge, and that only the node can answer for.
    /// </summary>
    public IEnumerable<IPAddress> GetProxiedAddresses() =>
        Remote
            .SelectMany(r => r.Block.Split(hostBits: 0))
            .Select(one => one.BaseAddress)
            .Concat(Virtual.Select(v => v.Address));

    public IEnumerable<string> BuildTranslationRules() =>
        Virtual.SelectMany(
            v => v.Translations,
            (v, translation) =>
                $"ip6 daddr {v.Address} ip6 saddr {Subnet} {NftablesScriptBuilder.SetVirtualMark} {translation}"
        );

    // Dropped, not rejected: a container's address is known only once it runs, and its first packet is sent again.
    public IEnumerable<string> BuildIsolationRules()
    {
        if (Exits is null)
            yield break;
        if (Exits.Count > 0)
            yield return $"ip6 saddr {{ {string.Join(", ", Exits)} }} return";
        yield return $"ip6 saddr {Subnet} ip6 daddr != {Subnet} ip6 daddr != ff02::/16 ct direction original drop";
    }

    public IEnumerable<string> BuildAdmissionRules()
    {
        // Still addressed to a service: it has no replica.
        if (Virtual.Count > 0)
            yield return $"ip6 saddr {Subnet} ip6 daddr {{ {string.Join(", ", Virtual.Select(v => v.Address))} }} reject with icmpv6 type port-unreachable";
        yield return $"ip6 saddr {Subnet} ip6 daddr {Subnet} {NftablesScriptBuilder.SetMark} accept";

        // The engine translates incoming packets for ports with `mode: host`.
        if (!IsRouted)
            yield return $"ip6 daddr {Subnet} ct status & dnat == 0 drop";
    }

    // Between nodes containers keep their addresses, which the engine would replace. A replica on the caller's own
    // bridge would bypass the translation in its reply.
    public IEnumerable<string> BuildSourceNatRules()
    {
        foreach (var match in SubnetMatchBuilder.MatchAny("ip6 daddr", Remote.Select(r => r.Block)))
            yield return $"ip6 saddr {Subnet} {match} snat to ip6 saddr";
        yield return $"ip6 saddr {Subnet} ip6 daddr {Subnet} ct status dnat masquerade";
    }
}
