using System.Text.RegularExpressions;

namespace Gantry.Worker.Networking;

/// <summary>
/// Manages our only rule outside our own table. The engine sets the policy of the iptables chain FORWARD to DROP and
/// accepts only ports that it published itself, and another table cannot undo a drop. So connections with our mark are
/// accepted in DOCKER-USER, the chain that the engine reserves for others and does not flush.
/// </summary>
/// <param name="comment">Distinguishes our rule from all others.</param>
/// <param name="tool"><c>iptables</c> or <c>ip6tables</c>.</param>
internal sealed partial class IptablesForwardRule(string comment, string tool = "iptables")
{
    private const string EngineChain = "DOCKER-USER";
    private const string ForwardChain = "FORWARD";
    private const int MaxAttempts = 5;

    private readonly string[] _rule =
    [
        "-m",
        "connmark",
        "--mark",
        $"0x{NftablesScriptBuilder.Mark:x}/0x{NftablesScriptBuilder.Mark:x}",
        "-m",
        "comment",
        "--comment",
        comment,
        "-j",
        "ACCEPT",
    ];

    /// <summary>Whether the last attempt to list a chain succeeded. If not, the rule may still be missing.</summary>
    public bool WasListed { get; private set; }

    /// <summary>Adds the rule if it is missing. Idempotent.</summary>
    /// <returns>Whether the rule had to be added.</returns>
    public async Task<bool> EnsureAsync(CancellationToken ct)
    {
        // Without the iptables command, nobody can have set FORWARD to DROP with it.
        if (await TryListAsync(ForwardChain, ct) is not var (forward, forwardRules))
            return false;
        if (await TryListAsync(EngineChain, ct) is not var (chain, rules))
            return await EnsureInAsync(forward, forwardRules, ct);
        var isAdded = await EnsureInAsync(chain, rules, ct);
        if (CallsEngineChain(forwardRules))
        {
            await RemoveFromAsync(forwardRules, ct);
            return isAdded;
        }

        // A firewall that was reloaded has removed the call, until the engine restarts. At the end, its own rules come
        // first.
        if (forwardRules.Any(IsOurs))
            return isAdded;
        await RunAsync(["-A", forward, .. _rule], ct);
        return true;
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        foreach (var name in (string[])[EngineChain, ForwardChain])
        {
            if (await TryListAsync(name, ct) is var (chain, rules))
                await RemoveFromAsync(rules, ct);
        }
    }

    /// <summary>
    /// Position for the rule, counted from 1: after the rules with which an administrator blocks traffic, before the
    /// engine's RETURN at the end. Pure.
    /// </summary>
    public static int FindInsertPosition(IReadOnlyList<string> rules)
    {
        var position = 1;
        foreach (var rule in rules)
        {
            if (rule.EndsWith("-j RETURN", StringComparison.Ordinal) && rule.Split(' ').Length == 4)
                return position;
            position++;
        }

        return position;
    }

    /// <summary>Whether packets get from FORWARD to the engine's chain for others. Pure.</summary>
    public static bool CallsEngineChain(IReadOnlyList<string> forwardRules) =>
        forwardRules.Any(rule => rule.EndsWith($" -j {EngineChain}", StringComparison.Ordinal));

    private async Task<bool> EnsureInAsync(string chain, IReadOnlyList<string> rules, CancellationToken ct)
    {
        // Rules are inserted by number. If another program deletes one meanwhile, ours lands behind the RETURN, or
        // iptables rejects the number.
        for (var attempts = 0; ; attempts++)
        {
            var others = rules.Where(rule => !IsOurs(rule)).ToList();
            var position = chain == EngineChain ? FindInsertPosition(others) : 1;

            // Any position before the RETURN works; moving the rule whenever somebody adds one beside it would never end.
            if (attempts == MaxAttempts || (FindPositions(rules) is [var only] && only <= position))
                return attempts > 0;

            await RemoveFromAsync(rules, ct);
            try
            {
                await RunAsync(["-I", chain, $"{position}", .. _rule], ct);
            }
            catch (NetworkingException) when (attempts < MaxAttempts - 1)
            {
                // The last attempt reports the error.
            }

            if (await TryListAsync(chain, ct) is not var (_, current))
                return true;
            rules = current;
        }
    }

    // Deletes rules by their content, so that an edited rule with our comment is removed too. Not by number: others
    // change the same chain meanwhile, and a number could then delete one of their rules.
    private async Task RemoveFromAsync(IReadOnlyList<string> rules, CancellationToken ct)
    {
        foreach (var rule in rules.Where(IsOurs))
            await RunAsync(["-D", .. SplitArguments(rule).Skip(1)], ct);
    }

    /// <summary>Splits a listed rule into arguments; quoted text is one argument. Pure.</summary>
    public static IReadOnlyList<string> SplitArguments(string rule) =>
        [.. WordRegex().Matches(rule).Select(word => word.Value.Trim('"'))];

    private List<int> FindPositions(IReadOnlyList<string> rules) =>
        [.. Enumerable.Range(1, rules.Count).Where(position => IsOurs(rules[position - 1]))];

    private bool IsOurs(string rule)
    {
        var words = SplitArguments(rule).ToList();
        var index = words.IndexOf("--comment");
        return index >= 0 && index + 1 < words.Count && words[index + 1] == comment;
    }

    [GeneratedRegex("\"[^\"]*\"|[^ ]+")]
    private static partial Regex WordRegex();

    private async Task<(string Chain, IReadOnlyList<string> Rules)?> TryListAsync(string chain, CancellationToken ct)
    {
        var result = await SystemTool.TryRunAsync(tool, ["-w", "5", "-S", chain], "", ct);
        WasListed = result is { IsOk: true };
        if (result is not { IsOk: true })
            return null;
        var rules = result.Output.Split('\n').Where(line => line.StartsWith("-A ", StringComparison.Ordinal));
        return (chain, [.. rules.Select(rule => rule.TrimEnd())]);
    }

    private async Task RunAsync(IReadOnlyList<string> arguments, CancellationToken ct)
    {
        var result = await SystemTool.TryRunAsync(tool, ["-w", "5", .. arguments], "", ct);
        if (result is not { IsOk: true })
        {
            throw new NetworkingException(
                $"'{tool} {string.Join(' ', arguments)}' failed: {result?.Errors.Trim() ?? "it is not installed"}. "
                    + "Published ports do not work until this is fixed."
            );
        }
    }
}
