using System.Text.RegularExpressions;

namespace Gantry.Worker.Networking;

/// <summary>One accepting rule of ours in an iptables table that other programs change too.</summary>
/// <param name="tool"><c>iptables</c> or <c>ip6tables</c>.</param>
/// <param name="match">The extension that compares a mark with <see cref="NftablesScriptBuilder.Mark"/>.</param>
/// <param name="comment">Distinguishes our rule from all others.</param>
internal sealed partial class IptablesRule(string tool, string table, string match, string comment)
{
    private const int MaxAttempts = 5;

    private readonly string[] _rule =
    [
        "-m",
        match,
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

    /// <returns>The chain's rules; null if it does not exist, or the tool is not installed.</returns>
    public async Task<IReadOnlyList<string>?> TryListAsync(string chain, CancellationToken ct)
    {
        var result = await SystemTool.TryRunAsync(tool, ["-w", "5", "-t", table, "-S", chain], "", ct);
        WasListed = result is { IsOk: true };
        if (result is not { IsOk: true })
            return null;
        var rules = result.Output.Split('\n').Where(line => line.StartsWith("-A ", StringComparison.Ordinal));
        return [.. rules.Select(rule => rule.TrimEnd())];
    }

    /// <summary>Puts the rule before the first of the others that would hide it, or at the end. Idempotent.</summary>
    /// <param name="rules">What <see cref="TryListAsync"/> has returned for the chain.</param>
    /// <param name="countPreceding">How many of the other rules must stay before ours. Only those behind them can hide it.</param>
    /// <returns>Whether the rule had to be added or moved.</returns>
    public async Task<bool> EnsureAsync(
        string chain,
        IReadOnlyList<string> rules,
        Func<string, bool> hides,
        CancellationToken ct,
        Func<List<string>, int>? countPreceding = null
    )
    {
        // Rules are inserted by number. If another program deletes one meanwhile, ours lands too far behind, or iptables
        // rejects the number.
        for (var attempts = 0; ; attempts++)
        {
            var others = rules.Where(rule => !IsOurs(rule)).ToList();
            var preceding = countPreceding?.Invoke(others) ?? 0;
            var position = preceding + others.Skip(preceding).TakeWhile(rule => !hides(rule)).Count() + 1;

            // An earlier position works too; moving the rule whenever somebody adds one beside it would never end.
            var isInPlace = FindPositions(rules) is [var only] && only > preceding && only <= position;
            if (attempts == MaxAttempts || isInPlace)
                return attempts > 0;

            await RemoveAsync(rules, ct);
            try
            {
                await RunAsync(["-I", chain, $"{position}", .. _rule], ct);
            }
            catch (NetworkingException) when (attempts < MaxAttempts - 1)
            {
                // The last attempt reports the error.
            }

            if (await TryListAsync(chain, ct) is not { } current)
                return true;
            rules = current;
        }
    }

    /// <summary>
    /// Deletes our rules among these by their content, so that an edited rule with our comment is removed too. Not by
    /// number: others change the same chain meanwhile, and a number could then delete one of their rules.
    /// </summary>
    public async Task RemoveAsync(IReadOnlyList<string>? rules, CancellationToken ct)
    {
        foreach (var rule in (rules ?? []).Where(IsOurs))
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

    private async Task RunAsync(IReadOnlyList<string> arguments, CancellationToken ct)
    {
        var result = await SystemTool.TryRunAsync(tool, ["-w", "5", "-t", table, .. arguments], "", ct);
        if (result is not { IsOk: true })
        {
            throw new NetworkingException(
                $"'{tool} -t {table} {string.Join(' ', arguments)}' failed: {result?.Errors.Trim() ?? "it is not installed"}. "
                    + "Published ports do not work until this is fixed."
            );
        }
    }
}
