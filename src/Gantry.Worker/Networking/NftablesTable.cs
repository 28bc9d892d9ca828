using System.Text;

namespace Gantry.Worker.Networking;

/// <summary>The sets and chains of one nftables table, and the scripts that give them to the kernel. Each script is one transaction.</summary>
/// <param name="name">Family and name, for example <c>ip filter</c>.</param>
internal sealed class NftablesTable(string name)
{
    private readonly OrderedDictionary<string, Part> _sets = [];
    private readonly OrderedDictionary<string, Part> _chains = [];

    /// <param name="type">The type of an element, for example <c>ipv4_addr</c>.</param>
    public void AddSet(string set, string type, IEnumerable<string> elements) =>
        _sets.Add(set, new Part("set", set, $"type {type};", [.. elements.Distinct()]));

    /// <param name="elements">Each in the form <c>KEY : VERDICT</c>. A key never gets another verdict.</param>
    public void AddVerdictMap(string map, string keyType, IEnumerable<string> elements) =>
        _sets.Add(map, new Part("map", map, $"type {keyType} : verdict;", [.. elements.Distinct()]));

    public void AddChain(string chain, params IEnumerable<string> rules) =>
        _chains.Add(chain, new Part("chain", chain, Declaration: null, [.. rules]));

    /// <summary>Adds a chain that the kernel calls. Its name must always come with the same hook.</summary>
    /// <param name="hook">Type, hook and priority, for example <c>filter hook input priority -10</c>.</param>
    public void AddBaseChain(string chain, string hook, params IEnumerable<string> rules) =>
        _chains.Add(chain, new Part("chain", chain, $"type {hook}; policy accept;", [.. rules]));

    public bool IsSameAs(NftablesTable? other) => other is not null && FormatChanges(other).Length == 0;

    /// <summary>Returns the script that replaces whatever the kernel has under this name.</summary>
    public string FormatReplacement()
    {
        // Adding the table first allows deleting it even if it did not exist.
        var script = new StringBuilder($"add table {name}\ndelete table {name}\ntable {name} {{\n");
        foreach (var set in _sets.Values)
            AppendPart(script, set, set.Items.Count == 0 ? [] : [$"elements = {FormatList(set.Items)}"]);
        foreach (var chain in _chains.Values)
            AppendPart(script, chain, chain.Items);
        return script.Append("}\n").ToString();
    }

    /// <summary>Returns the script that changes only the elements and chains that differ; empty if none does.</summary>
    /// <param name="before">What the kernel has.</param>
    public string FormatChanges(NftablesTable before)
    {
        // The order matters: nothing may refer to a chain or set that is not there.
        var script = new StringBuilder();
        foreach (var part in FindAdded(_chains, before._chains).Concat(FindAdded(_sets, before._sets)))
            AppendCommand(script, "add", part, part.Declaration is null ? "" : $" {{ {part.Declaration} }}");
        foreach (var (set, part) in _sets)
            AppendElementChanges(script, set, before._sets.GetValueOrDefault(set)?.Items ?? [], part.Items);
        foreach (var (chain, part) in _chains)
            AppendRuleChanges(script, chain, before._chains.GetValueOrDefault(chain)?.Items ?? [], part.Items);

        var removedChains = FindAdded(before._chains, _chains);
        foreach (var part in removedChains)
            AppendCommand(script, "flush", part);
        foreach (var part in FindAdded(before._sets, _sets).Concat(removedChains))
            AppendCommand(script, "delete", part);
        return script.ToString();
    }

    private static List<Part> FindAdded(
        OrderedDictionary<string, Part> parts,
        OrderedDictionary<string, Part> others
    ) => [.. parts.Where(part => !others.ContainsKey(part.Key)).Select(part => part.Value)];

    private static string FormatList(List<string> elements) => $"{{ {string.Join(", ", elements)} }}";

    private static void AppendPart(StringBuilder script, Part part, List<string> lines)
    {
        script.Append($"  {part.Kind} {part.Name} {{\n");
        foreach (var line in part.Declaration is null ? lines : lines.Prepend(part.Declaration))
            script.Append($"    {line}\n");
        script.Append("  }\n");
    }

    private void AppendCommand(StringBuilder script, string verb, Part part, string rest = "") =>
        script.Append($"{verb} {part.Kind} {name} {part.Name}{rest}\n");

    private void AppendElementChanges(StringBuilder script, string set, List<string> before, List<string> after)
    {
        if (before.SequenceEqual(after))
            return;

        var removed = before.Except(after).ToList();
        if (removed.Count > 0)
            script.Append($"delete element {name} {set} {FormatList(removed)}\n");
        var added = after.Except(before).ToList();
        if (added.Count > 0)
            script.Append($"add element {name} {set} {FormatList(added)}\n");
    }

    private void AppendRuleChanges(StringBuilder script, string chain, List<string> before, List<string> after)
    {
        if (before.SequenceEqual(after))
            return;

        script.Append($"flush chain {name} {chain}\n");
        foreach (var rule in after)
            script.Append($"add rule {name} {chain} {rule}\n");
    }

    /// <param name="Kind"><c>set</c>, <c>map</c> or <c>chain</c>.</param>
    /// <param name="Items">Elements or rules.</param>
    private sealed record Part(string Kind, string Name, string? Declaration, List<string> Items);
}
