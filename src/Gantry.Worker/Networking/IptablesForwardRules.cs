namespace Gantry.Worker.Networking;

/// <summary>Manages our rules outside our own table, which cannot undo a drop by the engine's rules.</summary>
/// <remarks>
/// The engine sets the policy of the chain FORWARD to DROP and accepts only ports that it published itself. So connections
/// with our mark are accepted in DOCKER-USER, the chain that the engine reserves for others and does not flush.
/// <para>
/// An administrator's rules there, such as those of ufw-docker, allow a packet by returning it to the engine's rules, which
/// drop ours. So ours are then also accepted directly behind that chain, and what the administrator blocks stays blocked.
/// </para>
/// <para>
/// Since version 28, the engine also drops packets from other machines for a container's own address, in the raw table. So
/// packets with our mark are accepted there. The engine's option <c>trusted_host_interfaces</c> cannot replace this: it
/// cannot be added to the networks from before an upgrade.
/// </para>
/// </remarks>
/// <param name="comment">Distinguishes our rules from all others.</param>
/// <param name="tool"><c>iptables</c> or <c>ip6tables</c>.</param>
internal sealed class IptablesForwardRules(string comment, string tool = "iptables")
{
    private const string EngineChain = "DOCKER-USER";
    private const string ForwardChain = "FORWARD";
    private const string RawChain = "PREROUTING";

    private readonly IptablesRule _filter = new(tool, "filter", "connmark", comment);
    private readonly IptablesRule _raw = new(tool, "raw", "mark", comment);

    /// <inheritdoc cref="IptablesRule.WasListed"/>
    public bool WasListed => _filter.WasListed;

    /// <summary>
    /// Adds nftables chains that mark packets while they pass the raw table, at priority -300. Other software may route by
    /// the mark of a packet, so it is removed afterwards.
    /// </summary>
    /// <param name="matches">For the addresses of containers whose traffic our own table filters.</param>
    public static void AddMarkChains(NftablesTable table, IReadOnlyList<string> matches)
    {
        Add("mark_for_raw", -310, $"or 0x{NftablesScriptBuilder.Mark:x}");
        Add("unmark", -290, $"and 0x{~NftablesScriptBuilder.Mark:x}");

        void Add(string chain, int priority, string change) =>
            table.AddBaseChain(
                chain,
                $"filter hook prerouting priority {priority}",
                matches.Select(match => $"{match} meta mark set meta mark {change}")
            );
    }

    /// <summary>Adds the rules that are missing, behind those with which an administrator blocks traffic. Idempotent.</summary>
    /// <returns>Whether a rule had to be added.</returns>
    public async Task<bool> EnsureAsync(CancellationToken ct)
    {
        // Without the iptables command, nobody can have set FORWARD to DROP with it.
        if (await _filter.TryListAsync(ForwardChain, ct) is not { } forward)
            return false;
        return await EnsureInFilterAsync(forward, ct) | await EnsureInRawAsync(forward, ct);
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        foreach (var (rule, chain) in new[] { (_filter, EngineChain), (_filter, ForwardChain), (_raw, RawChain) })
            await rule.RemoveAsync(await rule.TryListAsync(chain, ct), ct);
    }

    private async Task<bool> EnsureInFilterAsync(IReadOnlyList<string> forward, CancellationToken ct)
    {
        if (await _filter.TryListAsync(EngineChain, ct) is not { } rules)
            return await _filter.EnsureAsync(ForwardChain, forward, static _ => true, ct);
        var isAdded = await _filter.EnsureAsync(EngineChain, rules, IsEndOfEngineChain, ct, CountThroughLastFilter);

        // A firewall that was reloaded has removed the call, until the engine restarts. Its own rules then come first.
        if (!Calls(forward, EngineChain))
            return await _filter.EnsureAsync(ForwardChain, forward, static _ => false, ct) || isAdded;

        if (rules.TakeWhile(rule => !IsEndOfEngineChain(rule)).Any(LeavesChain))
            return await _filter.EnsureAsync(ForwardChain, forward, static _ => true, ct, CountThroughCall) || isAdded;

        await _filter.RemoveAsync(forward, ct);
        return isAdded;
    }

    // Since version 28, the engine's chain has no final RETURN, so an administrator may append a rule behind ours. Rules that
    // accept may stay there: another Gantry on this machine has one.
    private static int CountThroughLastFilter(List<string> rules)
    {
        var reached = rules.TakeWhile(rule => !IsEndOfEngineChain(rule)).ToList();
        return reached.FindLastIndex(rule => !JumpsTo(rule, "ACCEPT")) + 1;
    }

    private static int CountThroughCall(List<string> forward) =>
        forward.FindLastIndex(rule => JumpsTo(rule, EngineChain)) + 1;

    private static bool IsEndOfEngineChain(string rule) => rule == $"-A {EngineChain} -j RETURN";

    private static bool LeavesChain(string rule) =>
        IptablesRule.SplitArguments(rule) is [.., "-j", "RETURN"] or [.., "-g", _];

    // An older engine needs no rule, and the first rule would create a table that stays. Since 28.0.1, the chain
    // DOCKER-FORWARD shows the version before the first container starts.
    private async Task<bool> EnsureInRawAsync(IReadOnlyList<string> forward, CancellationToken ct) =>
        await _raw.TryListAsync(RawChain, ct) is { } rules
        && (Calls(forward, "DOCKER-FORWARD") || rules.Any(IsEngineDrop))
        && await _raw.EnsureAsync(RawChain, rules, IsEngineDrop, ct);

    private static bool Calls(IReadOnlyList<string> rules, string chain) => rules.Any(rule => JumpsTo(rule, chain));

    private static bool JumpsTo(string rule, string target) => rule.EndsWith($" -j {target}", StringComparison.Ordinal);

    private static bool IsEngineDrop(string rule) =>
        IptablesRule.SplitArguments(rule) is [_, _, "-d", _, "!", "-i", _, .., "-j", "DROP"];
}
