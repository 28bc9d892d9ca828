using System.Net;
using System.Net.Sockets;
using Gantry.Model.Ids;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>
/// Reconciles the kernel with <see cref="DesiredIpv6Networks"/>: a table <c>ip6 gantry_…</c>, a rule in DOCKER-USER,
/// routes to other nodes, and neighbour proxy entries on the bridges. All of it outlives the process; a node without
/// IPv6 networks has none of it. Not for concurrent use.
/// </summary>
internal sealed class Ipv6NetworkReconciler(string table)
{
    private readonly IptablesForwardRules _forward = new(table, "ip6tables");

    /// <summary>Distinguishes our routes and our address from those of others: IPv6 has no labels.</summary>
    private readonly string _metric = $"{2000 + (StableHash.Compute(table) % 1_000_000)}";

    private string? _script;
    private string? _listing;
    private Neighbourhood? _applied;
    private HashSet<IPAddress>? _backends;

    // False at first: the previous process may have left something.
    private bool _isRemoved;

    /// <param name="isCompared">Whether to read the kernel's state even if nothing new is wanted.</param>
    /// <returns>Whether a change by another process was repaired.</returns>
    /// <exception cref="NetworkingException">A tool is missing or was refused.</exception>
    public async Task<bool> ApplyAsync(DesiredIpv6Networks desired, bool isCompared, CancellationToken ct)
    {
        if (desired.All.Count == 0)
        {
            if (!_isRemoved)
                await RemoveAsync(ct);
            return false;
        }

        // Apply the rules first: they protect the destinations of the routes.
        _isRemoved = false;
        var isRepaired = await ApplyRulesAsync(desired.BuildScript(table), isCompared, ct);
        ForgetStaleFlows(desired);
        var neighbourhood = Neighbourhood.FromNetworks(desired);
        var isSame = _applied?.IsSameAs(neighbourhood) == true;
        if (isSame && !isCompared)
            return isRepaired;
        _applied = null;
        var isChanged = await _forward.EnsureAsync(ct) | await ApplyAsync(neighbourhood, ct);
        _applied = neighbourhood;
        return isRepaired || (isSame && isChanged);
    }

    /// <summary>Does not depend on what this process applied. Proxy entries go with their bridges.</summary>
    public async Task RemoveAsync(CancellationToken ct)
    {
        if (await ListAsync(ct) is not null)
        {
            await ApplyAsync(new Neighbourhood([], [], [], []), ct);
            await _forward.RemoveAsync(ct);
            await Nftables.ChangeAsync($"add table ip6 {table}\ndelete table ip6 {table}\n", ct);
        }

        (_script, _listing, _applied, _isRemoved) = (null, null, null, true);
    }

    private async Task<bool> ApplyRulesAsync(string script, bool isCompared, CancellationToken ct)
    {
        var isSame = script == _script;
        if (isSame && (!isCompared || (_listing is not null && await ListAsync(ct) == _listing)))
            return false;

        // The listing is needed only for the next comparison, which writes the table again if there is none.
        var isRepair = isSame && _listing is not null;
        _script = null;
        await Nftables.ChangeAsync(script, ct);
        (_script, _listing) = (script, isCompared ? await ListAsync(ct) : null);
        return isRepair;
    }

    // See NetworkFlow.IsStale. This walks over all IPv6 connections of the host, so only when a replica has left.
    private void ForgetStaleFlows(DesiredIpv6Networks desired)
    {
        var backends = desired.All.SelectMany(n => n.Virtual).SelectMany(v => v.Backends).ToHashSet();
        if (_backends?.IsSubsetOf(backends) != true)
            ConntrackTable.Forget(AddressFamily.InterNetworkV6, flow =>
                flow.Protocol == PortProtocol.Udp
                && (flow.Mark & ServiceVirtualAddresses.Mark) != 0
                && desired.IsStale(flow.Destination.Address, flow.Answering.Address)
            );
        _backends = backends;
    }

    /// <returns>Whether anything had to be changed.</returns>
    private async Task<bool> ApplyAsync(Neighbourhood desired, CancellationToken ct)
    {
        foreach (var bridge in desired.Bridges)
            await LocalBridges.EnableProxyNdpAsync(bridge, ct);

        // "fd00::20/123 via fe80::1 dev eth0 pref medium", "fd00::21 dev br-0a proxy", "2: eth0 inet6 fe80::1/128
        // metric 2001 scope link"
        var routes = (await ReadAsync(["route", "show", "metric", _metric], ct)).Select(words =>
            string.Join(' ', words[..(Array.IndexOf(words, "dev") + 2)])
        );
        var proxies = (await ReadAsync(["neighbour", "show", "proxy"], ct))
            .Where(words => desired.Bridges.Contains(words[2]))
            .Select(words => string.Join(' ', words[..3]));
        var addresses = (await ReadAsync(["address", "show", "to", $"{DesiredIpv6Networks.NextHops}"], ct))
            .Where(words => words.Contains(_metric))
            .Select(words => $"{words[3]} dev {words[1]}");
        List<string> commands =
        [
            .. BuildDiffCommands(addresses, desired.Addresses, (verb, a) =>
                $"address {verb} {a} metric {_metric} nodad noprefixroute"
            ),
            .. BuildDiffCommands(routes, desired.Routes, (verb, r) => $"route {verb} {r} metric {_metric}"),
            .. BuildDiffCommands(proxies, desired.Proxies, (verb, p) => $"neighbour {verb} proxy {p}"),
        ];
        if (commands.Count > 0)
            await MeshInterface.RunAsync(["-6", "-force", "-batch", "-"], ct, string.Join('\n', commands) + '\n');
        return commands.Count > 0;
    }

    private static IEnumerable<string> BuildDiffCommands(
        IEnumerable<string> found,
        HashSet<string> desired,
        Func<string, string, string> command
    )
    {
        var have = found.ToHashSet();
        return
        [
            .. have.Except(desired).Select(one => command("delete", one)),
            .. desired.Except(have).Select(one => command("replace", one)),
        ];
    }

    private static async Task<IEnumerable<string[]>> ReadAsync(IReadOnlyList<string> arguments, CancellationToken ct) =>
        (await MeshInterface.RunAsync(["-6", "-o", .. arguments], ct))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private Task<string?> ListAsync(CancellationToken ct) => Nftables.ListAsync($"ip6 {table}", ct);

    /// <summary>How packets find their next hop, each entry in the syntax of the command <c>ip</c>.</summary>
    private sealed record Neighbourhood(
        HashSet<string> Bridges,
        HashSet<string> Addresses,
        HashSet<string> Routes,
        HashSet<string> Proxies
    )
    {
        public static Neighbourhood FromNetworks(DesiredIpv6Networks desired)
        {
            var bridges = LocalSubnet
                .ReadAll()
                .Join(desired.All, c => c.Range, n => n.Ipv4Subnet, (c, n) => (Name: c.Interface, Network: n))
                .Where(b => b.Name != desired.Mesh?.Interface)
                .ToList();
            return new Neighbourhood(
                [.. bridges.Select(b => b.Name)],
                desired.Mesh is { Plan.IsEncrypted: false } mesh
                    ? [$"{new IPNetwork(DesiredIpv6Networks.GetNextHop(mesh.Plan.Own), 128)} dev {mesh.Interface}"]
                    : [],
                [.. desired.GetRoutes()],
                [
                    .. bridges.SelectMany(b =>
                        b.Network.GetProxiedAddresses().Select(address => $"{address} dev {b.Name}")
                    ),
                ]
            );
        }

        public bool IsSameAs(Neighbourhood other) =>
            Bridges.SetEquals(other.Bridges)
            && Addresses.SetEquals(other.Addresses)
            && Routes.SetEquals(other.Routes)
            && Proxies.SetEquals(other.Proxies);
    }
}
