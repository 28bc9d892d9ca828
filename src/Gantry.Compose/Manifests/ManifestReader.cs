using Gantry.Compose.Mapping;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Manifests;

/// <summary>Reads the file of <c>gantry apply</c>. Pure.</summary>
public static class ManifestReader
{
    /// <summary>The top-level key with the manifest's name. No compose file has it.</summary>
    public const string NameKey = "manifest";

    public static bool IsManifest(string text) =>
        YamlParser.Read("", text, new ComposeProblemCollector()) is [YamlNode.Mapping root]
        && root[NameKey] is not null;

    /// <param name="path">Only for messages.</param>
    /// <returns>Null if there are errors.</returns>
    public static InfrastructureManifest? Read(string path, string text, out IReadOnlyList<ComposeProblem> problems)
    {
        var collector = new ComposeProblemCollector();
        var documents = YamlParser.Read(path, text, collector);
        var manifest = documents is [var root] ? Read(new YamlValue(root, "", collector)) : null;
        if (documents is { Count: not 1 })
            collector.AddError(new SourcePosition(path, 1, 1), "bad_manifest", "A manifest is one YAML document.");

        problems = collector.ToSortedList([path]);
        return collector.HasErrors ? null : manifest;
    }

    private static InfrastructureManifest Read(YamlValue root)
    {
        var sections = new Dictionary<string, YamlValue>();
        new ComposeKeyTable<Dictionary<string, YamlValue>>(
            NameKey,
            ManifestEntryMapper
                .Sections.Select(section => section.Section)
                .Append(NameKey)
                .ToDictionary(
                    key => key,
                    Action<Dictionary<string, YamlValue>, YamlValue> (key) => (found, value) => found[key] = value
                )
        ).Read(root, sections);
        if (!sections.TryGetValue(NameKey, out var name))
            root.ReportError(
                "bad_manifest",
                "This file is not a manifest.",
                $"Begin it with `{NameKey}: NAME`. To deploy a compose file, use `gantry deploy`."
            );

        List<(ManifestEntry Entry, YamlValue Value)> entries =
        [
            .. from section in ManifestEntryMapper.Sections
            where sections.ContainsKey(section.Section)
            from member in sections[section.Section].ReadMembers()
            select (section.Read(member.Entry.Key, member.Value), member.Value),
        ];
        return new InfrastructureManifest(name.Node is null ? "" : name.ReadNonEmptyString() ?? "", Sort(entries));
    }

    private static List<ManifestEntry> Sort(List<(ManifestEntry Entry, YamlValue Value)> entries)
    {
        var bySubject = entries.ToDictionary(each => each.Entry.Subject);
        var (sorted, path) = (new List<ManifestEntry>(), new List<string>());
        entries.ForEach(each => Visit(each.Entry, each.Value));
        return sorted;

        void Visit(ManifestEntry entry, YamlValue value)
        {
            if (sorted.Contains(entry))
                return;
            if (path.Contains(entry.Subject))
            {
                value.ReportError(
                    "dependency_cycle",
                    $"These entries depend on each other: {string.Join(" -> ", path.SkipWhile(subject => subject != entry.Subject).Append(entry.Subject))}.",
                    "Remove one of the dependencies."
                );
                return;
            }

            // A resource needs its nodes, unless they are in the cluster without this file.
            path.Add(entry.Subject);
            var nodes = (entry as ManifestEntry.Resource)
                ?.Spec.Nodes.Select(node => $"node/{node}")
                .Where(bySubject.ContainsKey)
                ?? [];
            foreach (var subject in nodes.Concat(entry.DependsOn))
            {
                if (bySubject.TryGetValue(subject, out var dependency))
                    Visit(dependency.Entry, dependency.Value);
                else
                    value.ReportError(
                        "undefined_dependency",
                        $"{value.Path} depends on {ComposeProblemCollector.Quote(subject)}, which is not in this manifest.",
                        $"Use one of: {string.Join(", ", bySubject.Keys)}."
                    );
            }

            path.RemoveAt(path.Count - 1);
            sorted.Add(entry);
        }
    }
}
