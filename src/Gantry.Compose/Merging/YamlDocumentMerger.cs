using Gantry.Compose.Reading;

namespace Gantry.Compose.Merging;

/// <summary>Merges a later document over an earlier one. Both are in long forms.</summary>
internal sealed class YamlDocumentMerger(ComposeProblemCollector problems)
{
    /// <summary>
    /// Applies the merge rules within one document: removes <c>!reset</c> members, and in lists with unique items a
    /// later duplicate replaces the earlier one.
    /// </summary>
    public YamlNode.Mapping NormalizeDocument(YamlNode.Mapping document) =>
        (YamlNode.Mapping)Normalize(document, ComposeKeyPathPattern.Root);

    public YamlNode.Mapping NormalizeService(YamlNode.Mapping service) => NormalizeMapping(service, "services.*");

    public YamlNode.Mapping Merge(YamlNode.Mapping earlier, YamlNode.Mapping later) =>
        MergeMaps(earlier, later, ComposeKeyPathPattern.Root, "");

    /// <summary>Merges one service over another for <c>extends</c>.</summary>
    public YamlNode.Mapping MergeServices(YamlNode.Mapping earlier, YamlNode.Mapping later, string path) =>
        MergeMaps(earlier, later, "services.*", path);

    private YamlNode.Mapping MergeMaps(YamlNode.Mapping earlier, YamlNode.Mapping later, string pattern, string path)
    {
        var entries = new List<YamlMappingEntry>(earlier.Entries);
        var places = new Dictionary<string, int>(StringComparer.Ordinal);
        for (var i = 0; i < entries.Count; i++)
            places[entries[i].Key] = i;

        var arePairs = MergeRules.RulesByPath.GetValueOrDefault(pattern) is MergeRule.KeyValueList;
        var removed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var entry in later.Entries)
        {
            var child = ComposeKeyPathPattern.GetChild(pattern, entry.Key);
            if (entry.Value.Tag is MergeTag.Reset)
                removed.Add(entry.Key);
            else if (!places.TryGetValue(entry.Key, out var position))
                entries.Add(entry with { Value = Normalize(entry.Value, child) });
            else if (arePairs && entry.Value.IsNull)
                entries[position] = entry with { Value = Normalize(entry.Value, child) };
            else
                entries[position] = entry with
                {
                    Value = MergeNodes(
                        entries[position].Value,
                        entry.Value,
                        child,
                        path.Length == 0 ? entry.Key : $"{path}.{entry.Key}"
                    ),
                };
        }

        entries.RemoveAll(e => removed.Contains(e.Key));
        return later with { Entries = entries, Tag = MergeTag.None };
    }

    private YamlNode MergeNodes(YamlNode earlier, YamlNode later, string pattern, string path)
    {
        if (later.IsNull && later.Tag is MergeTag.None)
            return earlier;
        var rule = MergeRules.RulesByPath.GetValueOrDefault(pattern);
        if (earlier.IsNull || later.Tag is MergeTag.Override || rule is MergeRule.Replace)
            return Normalize(later, pattern);

        switch (earlier, later)
        {
            case (YamlNode.Mapping from, YamlNode.Mapping to):
                return rule is MergeRule.SameDriver && HaveOtherDrivers(from, to)
                    ? Normalize(to, pattern)
                    : MergeMaps(from, to, pattern, path);
            case (YamlNode.Sequence from, YamlNode.Sequence to):
                return Normalize(to with { Items = [.. from.Items, .. to.Items] }, pattern);
            case (YamlNode.Scalar, YamlNode.Scalar):
                return later;
            default:
                problems.AddError(
                    later.Position,
                    "merge_conflict",
                    $"Cannot override {path}: it is {earlier.KindName} on line {earlier.Position.Line} of {earlier.Position.File}, and {later.KindName} here.",
                    "Use the tag !override to replace the earlier value completely."
                );
                return earlier;
        }
    }

    private static bool HaveOtherDrivers(YamlNode.Mapping earlier, YamlNode.Mapping later) =>
        earlier["driver"] is YamlNode.Scalar from && later["driver"] is YamlNode.Scalar to && from.Text != to.Text;

    private YamlNode Normalize(YamlNode node, string pattern) =>
        node switch
        {
            YamlNode.Mapping map => NormalizeMapping(map, pattern),
            YamlNode.Sequence list => NormalizeList(list, pattern),
            _ => node.Tag is MergeTag.None ? node : node with { Tag = MergeTag.None },
        };

    private YamlNode.Mapping NormalizeMapping(YamlNode.Mapping map, string pattern)
    {
        var entries = new List<YamlMappingEntry>(map.Entries.Count);
        var isChanged = map.Tag is not MergeTag.None;
        foreach (var entry in map.Entries)
        {
            var value = Normalize(entry.Value, ComposeKeyPathPattern.GetChild(pattern, entry.Key));
            isChanged |= !ReferenceEquals(value, entry.Value) || entry.Value.Tag is MergeTag.Reset;
            if (entry.Value.Tag is not MergeTag.Reset)
                entries.Add(ReferenceEquals(value, entry.Value) ? entry : entry with { Value = value });
        }

        return isChanged ? map with { Entries = entries, Tag = MergeTag.None } : map;
    }

    private YamlNode.Sequence NormalizeList(YamlNode.Sequence list, string pattern)
    {
        var unique = MergeRules.RulesByPath.GetValueOrDefault(pattern) as MergeRule.KeyedList;
        var items = new List<YamlNode>(list.Items.Count);
        var places = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var item in list.Items)
        {
            if (item.Tag is MergeTag.Reset)
                continue;
            if (unique?.KeyOf(item) is not { } key || places.TryAdd(key, items.Count))
            {
                items.Add(item);
            }
            else
            {
                items[places[key]] =
                    unique.MergesItems && items[places[key]] is YamlNode.Mapping from && item is YamlNode.Mapping to
                        ? MergeMaps(from, to, pattern, pattern)
                        : item;
            }
        }

        return list with
        {
            Items = items,
            Tag = MergeTag.None,
        };
    }
}
