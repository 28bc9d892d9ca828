using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Networking;

/// <summary>
/// Reconciles the kernel's published ports with a full set of routes. Idempotent; the rules outlive the process. Uses
/// one own table <c>ip gantry_…</c>, up to three iptables rules, and two settings of the container bridges; for IPv6,
/// <see cref="Ipv6NetworkReconciler"/>. Not for concurrent use.
/// </summary>
internal sealed partial class PortRouteReconciler : IPortRules
{
    private readonly string _table;
    private readonly IptablesForwardRules _forward;
    private readonly Ipv6NetworkReconciler _ipv6;
    private readonly ILogger<PortRouteReconciler> _log;

    // What we last gave the kernel, and its listing of that. Later listings are compared with that one and not with our
    // rules, because every version of nft prints rules differently. A listing is slow, so there is none after a change of
    // single chains.
    private NftablesTable? _applied;
    private string? _listing;
    private IReadOnlyList<string> _bridges = [];

    // The generation in which the rules were last found to be right. Comparing them starts two programs.
    private uint? _checkedGeneration;

    // Containers that reach themselves already, and the bridge ports in hairpin mode: each container that starts needs
    // one more.
    private HashSet<IPAddress> _reflected = [];
    private HashSet<string> _hairpins = [];
    private IReadOnlyList<string> _interfaces = [];

    // True at first: the previous process may have left flows behind.
    private bool _mayHaveUdpFlows = true;
    private HashSet<IPAddress> _virtualBackends = [];

    // Nobody else adds our rules, so once they are removed there is nothing to check.
    private bool _isRemoved;

    /// <param name="suffix">Distinguishes this server's rules from those of others on the machine: 1 to 20 of
    /// <c>[a-z0-9_]</c>. Must be the same after a restart, or the old rules are never removed.</param>
    public PortRouteReconciler(string suffix, ILogger<PortRouteReconciler> log)
    {
        if (!SuffixRegex().IsMatch(suffix))
            throw new ArgumentException(
                $"Invalid nftables table suffix '{suffix}': use 1 to 20 characters of a-z, 0-9 and _.",
                nameof(suffix)
            );
        _table = $"gantry_{suffix}";
        _forward = new IptablesForwardRules(_table);
        _ipv6 = new Ipv6NetworkReconciler(_table);
        _log = log;
    }

    public string? Ipv6Problem { get; private set; }

    public async Task<PortRouteApplyResult> ApplyAsync(DesiredNftablesRuleset assigned, CancellationToken ct)
    {
        var (desired, bridges) = FilterExistingNetworks(assigned);
        var result = await CompareAsync(desired, bridges, ct);
        if (!await ApplyIpv6Async(desired.Ipv6, isCompared: true, ct))
            return result;
        LogRepaired(_table);
        return PortRouteApplyResult.Repaired;
    }

    public async Task FollowAsync(DesiredNftablesRuleset assigned, CancellationToken ct)
    {
        var (desired, bridges) = FilterExistingNetworks(assigned);
        await (
            desired.IsEmpty || _applied is null ? CompareAsync(desired, bridges, ct) : ChangeAsync(desired, bridges, ct)
        );
        await ApplyIpv6Async(desired.Ipv6, isCompared: false, ct);
    }

    private async Task<bool> ApplyIpv6Async(DesiredIpv6Networks desired, bool isCompared, CancellationToken ct)
    {
        try
        {
            var isRepaired = await _ipv6.ApplyAsync(desired, isCompared, ct);
            Ipv6Problem = null;
            return isRepaired;
        }
        catch (NetworkingException ex)
        {
            Ipv6Problem = ex.Message;
            return false;
        }
    }

    private async Task ChangeAsync(DesiredNftablesRuleset desired, IReadOnlyList<string> bridges, CancellationToken ct)
    {
        var table = NftablesScriptBuilder.Build(_table, desired, bridges);
        var changes = table.FormatChanges(_applied!);
        if (changes.Length > 0)
        {
            var before = _bridges;
            try
            {
                await SendAsync(changes, table, bridges, before, ct);
            }
            catch (NetworkingException)
            {
                // Another program has removed what the changes refer to.
                await SendAsync(table.FormatReplacement(), table, bridges, before, ct);
            }

            // If that was the only change since the last comparison, the next one can be left out.
            if (FirewallGeneration.TryRead() == _checkedGeneration + 1)
                _checkedGeneration++;
            ForgetStaleFlows(desired);
            foreach (var bridge in bridges.Except(before))
                await LocalBridges.SetRouteLocalnetAsync(bridge, on: true, ct);
        }

        await SetHairpinsAsync(desired, ct);
    }

    public async Task<IReadOnlySet<PublishedPortKey>> ReadRoutedPortsAsync(CancellationToken ct) =>
        await ListAsync(ct) is { } listing
            ? NftablesListingParser.ParsePublishedPorts(listing)
            : new HashSet<PublishedPortKey>();

    public async Task<IReadOnlyDictionary<string, IReadOnlyList<string>>> ReadVirtualTargetsAsync(
        CancellationToken ct
    ) => NftablesListingParser.ParseVirtualTargets(await ListAsync(ct));

    /// <summary>
    /// Removes everything with this suffix, and nothing else. Does not depend on what this process applied.
    /// </summary>
    public async Task RemoveAllAsync(CancellationToken ct)
    {
        if (await ListAsync(ct) is { } listing)
        {
            // Must happen before the table is removed, because it holds the guard rule.
            foreach (var bridge in ParseGuardedBridges(listing))
            {
                await LocalBridges.SetRouteLocalnetAsync(bridge, on: false, ct);
                foreach (var port in LocalBridges.ListPorts(bridge))
                    await LocalBridges.SetHairpinAsync(port, on: false, ct);
            }

            // Adds the table before deleting it, because another process may have removed it since it was listed.
            await Nftables.ChangeAsync($"add table ip {_table}\ndelete table ip {_table}\n", ct);
        }

        await _forward.RemoveAsync(ct);
        await _ipv6.RemoveAsync(ct);
        _applied = null;
        _listing = null;
    }

    // A network that is still to be created has no bridge and no containers. Leave our rules unchanged while the engine
    // creates it, because that changes rules too, and both would wait for the kernel.
    private static (DesiredNftablesRuleset Wanted, IReadOnlyList<string> Bridges) FilterExistingNetworks(
        DesiredNftablesRuleset assigned
    )
    {
        var connected = LocalBridges.FindInSubnets(assigned.ContainerSubnets);
        List<IPNetwork> created =
        [
            .. assigned.ContainerSubnets.Where(s => connected.Any(c => s.Contains(c.Range.BaseAddress))),
        ];
        var desired = assigned with
        {
            ContainerSubnets = created,
            Bridges = [.. assigned.Bridges.Where(b => created.Contains(b.Subnet))],
        };

        // Published ports answer on loopback, also where a container of another node answers.
        var meshed = assigned.Mesh is { } mesh ? [mesh.Interface] : Array.Empty<string>();
        return (
            desired,
            [.. connected.Select(c => c.Interface).Concat(meshed).Distinct().Order(StringComparer.Ordinal)]
        );
    }

    private async Task<PortRouteApplyResult> CompareAsync(
        DesiredNftablesRuleset desired,
        IReadOnlyList<string> bridges,
        CancellationToken ct
    )
    {
        if (desired.IsEmpty)
            return await ApplyNothingAsync(desired, ct);

        _isRemoved = false;
        var table = NftablesScriptBuilder.Build(_table, desired, bridges);
        var isSame = table.IsSameAs(_applied);
        var isChanged = await RepairRulesAsync(desired, bridges, table, isSame, ct);

        isChanged |= await LocalBridges.EnableForwardingAsync(ct);
        foreach (var bridge in bridges)
            isChanged |= await LocalBridges.SetRouteLocalnetAsync(bridge, on: true, ct);

        // A restarted container may have its old address, but has a new interface.
        var interfaces = LocalBridges.ListInterfaces();
        if (!interfaces.SequenceEqual(_interfaces))
        {
            _reflected = [];
            _interfaces = interfaces;
        }

        await SetHairpinsAsync(desired, ct);

        if (!isChanged)
            return PortRouteApplyResult.Unchanged;
        if (!isSame)
            return PortRouteApplyResult.Applied;
        LogRepaired(_table);
        return PortRouteApplyResult.Repaired;
    }

    /// <returns>Whether a rule had to be changed.</returns>
    private async Task<bool> RepairRulesAsync(
        DesiredNftablesRuleset desired,
        IReadOnlyList<string> bridges,
        NftablesTable table,
        bool isSame,
        CancellationToken ct
    )
    {
        var generation = FirewallGeneration.TryRead();
        if (isSame && generation is not null && generation == _checkedGeneration)
            return false;

        var listing = await ListAsync(ct);
        _reflected = [];
        _hairpins = [];
        var differs = false;
        if (!isSame || listing is null || listing != _listing)
        {
            await SendAsync(table.FormatReplacement(), table, bridges, ParseGuardedBridges(listing), ct);
            _listing = await ListAsync(ct);
            if (FirewallGeneration.TryRead() == generation + 1)
                generation++;
            differs = !isSame || !NftablesListingParser.AreEquivalent(listing, _listing);
            if (ConntrackTimeouts.ExtendCloseWait() is { } problem)
                LogTimeoutKept(problem);
            ForgetStaleFlows(desired);
        }

        differs |= await _forward.EnsureAsync(ct);
        _checkedGeneration = _forward.WasListed ? generation : null;
        return differs;
    }

    // A node without networks and published ports keeps none of our rules, so that a stopped server leaves no trace.
    private async Task<PortRouteApplyResult> ApplyNothingAsync(DesiredNftablesRuleset nothing, CancellationToken ct)
    {
        if (_isRemoved)
            return PortRouteApplyResult.Unchanged;
        await RemoveAllAsync(ct);
        ForgetStaleFlows(nothing);
        _isRemoved = true;
        return PortRouteApplyResult.Applied;
    }

    // Until this succeeds, the kernel's state is unknown.
    private async Task SendAsync(
        string script,
        NftablesTable table,
        IReadOnlyList<string> bridges,
        IReadOnlyList<string> guarded,
        CancellationToken ct
    )
    {
        _applied = null;
        _listing = null;

        // A bridge that leaves the set loses its guard rule, so route_localnet must be turned off first.
        foreach (var bridge in guarded.Except(bridges))
            await LocalBridges.SetRouteLocalnetAsync(bridge, on: false, ct);

        await Nftables.ChangeAsync(script, ct);
        _applied = table;
        _bridges = bridges;
    }

    // Setting hairpin mode is not reported as a change, because every new container adds a bridge port.
    private async Task SetHairpinsAsync(DesiredNftablesRuleset desired, CancellationToken ct)
    {
        var reflected = desired.Backends.ToHashSet();
        var added = reflected.Except(_reflected).ToList();
        if (added.Count > 0)
        {
            var bridges = LocalSubnet
                .ReadAll()
                .Where(c => added.Exists(c.Range.Contains))
                .Select(c => c.Interface)
                .Distinct();
            foreach (var port in bridges.SelectMany(LocalBridges.ListPorts).Where(_hairpins.Add))
                await LocalBridges.SetHairpinAsync(port, on: true, ct);
        }

        _reflected = reflected;
    }

    private void ForgetStaleFlows(DesiredNftablesRuleset desired)
    {
        var hasUdp = desired.Routes.Any(route => route.Protocol == PortProtocol.Udp);
        var backends = desired.Virtual.All.SelectMany(v => v.Backends).ToHashSet();

        // This walks over all IPv4 connections of the host, so skip it where none can be stale: without a published UDP
        // port, only a replica that left a service has some.
        if (hasUdp || _mayHaveUdpFlows || !_virtualBackends.IsSubsetOf(backends))
        {
            var forgotten = ConntrackTable.Forget(AddressFamily.InterNetwork, flow =>
                flow.Protocol == PortProtocol.Udp && flow.IsStale(desired, LocalBridges.IsLocal)
            );
            if (forgotten > 0)
                LogForgotten(forgotten);
        }

        _mayHaveUdpFlows = hasUdp;
        _virtualBackends = backends;
    }

    /// <summary>The bridges that the kernel's table refers to.</summary>
    private static List<string> ParseGuardedBridges(string? listing)
    {
        if (listing is null)
            return [];
        using var document = JsonDocument.Parse(listing);
        var bridges = new List<string>();
        foreach (var item in document.RootElement.GetProperty("nftables").EnumerateArray())
        {
            if (!item.TryGetProperty("set", out var set) || !set.GetProperty("name").ValueEquals("bridges"))
                continue;
            if (set.TryGetProperty("elem", out var elements))
                bridges.AddRange(elements.EnumerateArray().Select(element => element.GetString()).OfType<string>());
        }

        return bridges;
    }

    /// <summary>Lists the kernel's table as JSON.</summary>
    /// <returns>Null if the table does not exist.</returns>
    /// <exception cref="NetworkingException">nftables is not installed.</exception>
    public Task<string?> ListAsync(CancellationToken ct) => Nftables.ListAsync($"ip {_table}", ct);

    [GeneratedRegex("^[a-z0-9_]{1,20}$")]
    private static partial Regex SuffixRegex();

    [LoggerMessage(
        LogLevel.Warning,
        "Half-closed connections to services end after 60 s, because the kernel's timeout cannot be raised: {Reason}"
    )]
    partial void LogTimeoutKept(string reason);

    [LoggerMessage(LogLevel.Debug, "Updated {Count} UDP flows for the new routes")]
    partial void LogForgotten(int count);

    [LoggerMessage(
        LogLevel.Warning,
        "Restored the firewall rules of published ports in table {Table}, which another program had changed"
    )]
    partial void LogRepaired(string table);
}

/// <summary>The result of applying port routes to the kernel.</summary>
internal enum PortRouteApplyResult
{
    /// <summary>The kernel already had exactly this.</summary>
    Unchanged,

    /// <summary>The set differs from the last one, or this process has not applied one yet.</summary>
    Applied,

    /// <summary>The set is the same, but something else had changed the kernel's rules.</summary>
    Repaired,
}
