using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>
/// The virtual addresses of the services on this node's networks, each with the replicas that it balances across. Pure.
/// </summary>
/// <param name="Callers">A network's clients on this node, with the virtual address that they may use.</param>
internal sealed record ServiceVirtualAddresses(
    IReadOnlyList<ServiceVirtualAddress> All,
    IReadOnlyList<(string From, IPAddress To)> Callers
)
{
    /// <summary>
    /// Set beside <see cref="NftablesScriptBuilder.Mark"/>: these connections are not open to everybody, as those to
    /// published ports are.
    /// </summary>
    public const uint Mark = 0x20000000;

    public static ServiceVirtualAddresses Build(
        IReadOnlyList<AssignedNetwork> networks,
        IReadOnlyList<DnsClientContainer> clients,
        AppliedMeshConfig? mesh
    )
    {
        List<ServiceVirtualAddress> all = [];
        List<(string From, IPAddress To)> callers = [];
        foreach (var network in networks.Where(n => n.Subnet is not null))
        {
            var reachable = ReachableReplicaAddresses.Create(network, clients, mesh);

            // A container on several networks sends from its address on the first of them.
            var unknownAddresses = clients
                .Where(c => c.Networks.Contains(network.Spec.Name))
                .SelectMany(c => c.Addresses)
                .Where(a => !a.IsIpv6() && !reachable.Subnet.Contains(a))
                .ToList();
            foreach (var service in reachable.GetVirtualAddresses(network))
            {
                all.Add(service);
                callers.AddRange(
                    unknownAddresses
                        .Select(a => $"{a}")
                        .Prepend($"{reachable.Subnet}")
                        .Select(from => (from, service.Address))
                );
            }
        }

        return new ServiceVirtualAddresses(all, callers);
    }

    public void AddTo(NftablesTable table, string mark)
    {
        foreach (var service in All)
            table.AddChain(GetChainName(service), service.Translations.Select(translation => $"{mark} {translation}"));

        // A set of subnets would be shorter, but is empty for a moment whenever the table is replaced.
        var callers = Callers.GroupBy(caller => caller.From, caller => caller.To);
        table.AddChain(
            "virtual_callers",
            callers.Select(to => $"ip saddr {to.Key} ip daddr {{ {string.Join(", ", to)} }} goto virtual")
        );

        table.AddVerdictMap("virtual_services", "ipv4_addr", All.Select(s => $"{s.Address} : goto {GetChainName(s)}"));
        var withoutMap = All.Select(service => $"ip daddr {service.Address} goto {GetChainName(service)}");
        table.AddChain("virtual", ["ip daddr vmap @virtual_services", .. withoutMap]);

        table.AddSet("virtual_addresses", "ipv4_addr", All.Select(service => $"{service.Address}"));
        table.AddBaseChain(
            "unserved",
            "filter hook forward priority -20",
            "ip daddr @virtual_addresses meta l4proto tcp reject with tcp reset",
            "ip daddr @virtual_addresses reject"
        );
    }

    private const string ChainPrefix = "to_";

    private static string GetChainName(ServiceVirtualAddress service) =>
        ChainPrefix + $"{service.Address}".Replace('.', '_');

    /// <returns>The virtual address of a chain; null for other chains.</returns>
    public static string? ParseChainAddress(string chain) =>
        chain.StartsWith(ChainPrefix, StringComparison.Ordinal) ? chain[ChainPrefix.Length..].Replace('_', '.') : null;
}

/// <summary>A service's virtual IP address and its backends.</summary>
/// <param name="Address">The virtual address, which is unique in the cluster.</param>
/// <param name="Backends">Replicas in service that this node can reach.</param>
internal sealed record ServiceVirtualAddress(IPAddress Address, IReadOnlyList<IPAddress> Backends)
{
    /// <summary>
    /// The nftables statements that route a connection to a replica: to each in turn, and last without a map (see
    /// <see cref="NftablesScriptBuilder"/>).
    /// </summary>
    public IEnumerable<string> Translations =>
        [
            .. Backends.Count > 1
                ? [$"dnat to {NftablesScriptBuilder.FormatRoundRobin([.. Backends.Select(b => $"{b}")])}"]
                : Array.Empty<string>(),
            .. Backends.Take(1).Select(first => $"dnat to {first}"),
        ];
}
