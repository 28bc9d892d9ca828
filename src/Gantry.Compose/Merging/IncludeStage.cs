using Gantry.Compose.Mapping;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Merging;

/// <summary>
/// Adds the contents of files that <c>include</c> refers to. Each entry is read as a project with its own folder and
/// variables. source: compose-go loader/include.go
/// </summary>
/// <param name="read">
/// Reads and merges the documents of an included project, with all paths relative to the project folder.
/// </param>
internal sealed class IncludeStage(
    Bundle bundle,
    YamlDocumentMerger merge,
    ComposeExpansionLimits budget,
    Func<IReadOnlyList<YamlNode.Mapping>, ComposeReadSettings, YamlNode.Mapping?> read,
    ComposeProblemCollector collector
)
{
    private static readonly string[] Sections = ["services", "networks", "volumes", "secrets", "configs", "models"];

    private readonly Dictionary<string, IReadOnlyList<YamlNode.Mapping>> _texts = new(StringComparer.Ordinal);

    /// <summary>Returns the document with everything that it includes, and without <c>include</c>.</summary>
    /// <param name="document">The document in the long syntax, with paths relative to the project folder.</param>
    /// <param name="scope">The settings with which the document is read.</param>
    public YamlNode.Mapping Apply(YamlNode.Mapping document, ComposeReadSettings scope)
    {
        if (document.Find("include") is not { } entry)
            return document;

        YamlNode.Mapping? all = null;
        foreach (var item in new YamlValue(entry.Value, "include", collector).ReadItems())
        {
            var declaration = new IncludeDeclaration();
            ExtendsAndIncludeMapper.IncludeTable.Read(item, declaration);
            if (declaration.Paths.Count == 0)
                CheckPath(item);
            else if (
                LoadProject(ReferencedInclude.FromDeclaration(declaration, scope.Folder), item, scope) is { } project
            )
                all = all is null ? project : MergeSiblings(all, project);
        }

        var own = document.Without("include");
        return all is null ? own : MergeOverIncluded(all, own);
    }

    private static void CheckPath(YamlValue item)
    {
        if (item.Node is YamlNode.Mapping map && map["path"] is null or { IsNull: true })
            item.ReportError("no_path", $"{item.Path} has no path.", "Add `path:`.");
        else if (item.Node is not YamlNode.Mapping)
            item.ReportTypeMismatch("a path or a mapping with `path:`");
    }

    private YamlNode.Mapping? LoadProject(ReferencedInclude include, YamlValue item, ComposeReadSettings scope)
    {
        // Already reported; continuing would only take time.
        if (!budget.HasNodes)
            return null;
        if (!budget.TryAddInclude())
        {
            item.ReportError(
                "too_many_includes",
                $"Files are included more than {ComposeExpansionLimits.MaxIncludes} times.",
                "Check whether the same compose file is listed under `include` more than once, directly or through another file."
            );
            return null;
        }

        if (include.Paths.FirstOrDefault(scope.Chain.Contains) is { } again)
        {
            item.ReportError(
                "include_cycle",
                $"Circular includes: {string.Join(" -> ", scope.Chain.SkipWhile(p => p != again).Append(again))}.",
                "Remove one of these includes."
            );
            return null;
        }

        var added = LoadVariables(include, item, scope);
        var documents = include.Paths.SelectMany(p => LoadDocuments(p, item)).ToList();
        return documents.Count == 0
            ? null
            : read(
                documents,
                new ComposeReadSettings(
                    include.Folder,
                    scope.Variables.Merge(added),
                    scope.OwnVariables.Merge(added),
                    scope.Chain,
                    IsIncluded: true
                )
            );
    }

    private IReadOnlyDictionary<string, string> LoadVariables(
        ReferencedInclude include,
        YamlValue item,
        ComposeReadSettings scope
    )
    {
        var files = new List<BundleFile>();
        foreach (var needed in include.EnvFiles)
        {
            if (bundle.Find(needed.Path) is { } file)
                files.Add(file);
            else if (needed.IsRequired)
                item.ReportMissingFile(
                    needed.Path,
                    $"Env file {ComposeProblemCollector.Quote(needed.Path)} not found (referenced in {item.Path}).",
                    "Create the file, or correct `env_file:`."
                );
        }

        var added = IncludedFileVariableResolver.ResolveAdditional(scope.Variables, files, out var problems);
        collector.AddErrors(problems);
        return added;
    }

    private IEnumerable<YamlNode.Mapping> LoadDocuments(string path, YamlValue item)
    {
        if (RemoteComposePathDetector.Is(path))
        {
            item.ReportError(
                "remote_file",
                $"{item.Path} refers to {ComposeProblemCollector.Quote(path)}, but Gantry does not download files.",
                "Download the file and use its local path."
            );
            return [];
        }

        if (bundle.FindCompose(path) is not { } file)
        {
            item.ReportMissingFile(
                path,
                $"File {ComposeProblemCollector.Quote(path)} not found (referenced in {item.Path}).",
                "Create the file, or correct the path."
            );
            return [];
        }

        if (!_texts.TryGetValue(path, out var documents))
        {
            _texts[path] = documents = ComposeDocumentReader.Read(file, collector) ?? [];
            foreach (var document in documents)
            {
                TopLevelSectionMapper.Table.Read(new YamlValue(document, "", collector), new TopLevelSections());
                if (document.Find("x-gantry") is { } extension)
                    collector.AddError(
                        extension.KeyPosition,
                        "conflict",
                        "The top-level x-gantry applies to the whole stack, so an included file cannot have it.",
                        "Move it to the main file."
                    );
            }
        }

        return documents;
    }

    /// <summary>
    /// Combines two included projects: the same object may be included several times, but two different ones with the
    /// same name are an error.
    /// </summary>
    private YamlNode.Mapping MergeSiblings(YamlNode.Mapping first, YamlNode.Mapping second) =>
        Combine(first, second, (section, one, other) =>
        {
            if (!YamlNodeComparer.AreSame(one.Value, other.Value))
            {
                collector.AddError(
                    other.KeyPosition,
                    "include_conflict",
                    $"{section}.{other.Key} conflicts with the definition on line {one.KeyPosition.Line} of {one.KeyPosition.File}, which is also included.",
                    "Rename one of them, or merge both files with `path: [FILE, OTHER_FILE]`."
                );
            }

            return one;
        });

    /// <summary>Merges the including file over the files that it includes.</summary>
    private YamlNode.Mapping MergeOverIncluded(YamlNode.Mapping included, YamlNode.Mapping own) =>
        Combine(own, included, (section, one, other) =>
        {
            if (YamlNodeComparer.AreSame(one.Value, other.Value))
                return one;
            collector.Warn(
                one.KeyPosition,
                "include_overridden",
                $"{section}.{one.Key} is also defined on line {other.KeyPosition.Line} of the included file {other.KeyPosition.File}; the definition here takes precedence."
            );
            var merged = merge.Merge(
                merge.NormalizeDocument(WrapInSection(section, other)),
                WrapInSection(section, one)
            );
            return merged[section] is YamlNode.Mapping { Entries: [{ } only] } ? only : one;
        });

    private static YamlNode.Mapping WrapInSection(string section, YamlMappingEntry entry) =>
        new(
            entry.KeyPosition,
            [new YamlMappingEntry(section, entry.KeyPosition, new YamlNode.Mapping(entry.KeyPosition, [entry]))]
        );

    private static YamlNode.Mapping Combine(
        YamlNode.Mapping into,
        YamlNode.Mapping from,
        Func<string, YamlMappingEntry, YamlMappingEntry, YamlMappingEntry> resolveConflict
    )
    {
        foreach (var section in Sections)
        {
            if (from.Find(section) is not { Value: YamlNode.Mapping { Entries.Count: > 0 } more } entry)
                continue;
            var here = into[section];
            if (here is not (null or { IsNull: true } or YamlNode.Mapping))
                continue;
            var entries = new List<YamlMappingEntry>((here as YamlNode.Mapping)?.Entries ?? []);
            var places = entries
                .Select((e, i) => (e.Key, i))
                .ToDictionary(e => e.Key, e => e.i, StringComparer.Ordinal);
            foreach (var member in more.Entries)
            {
                if (places.TryGetValue(member.Key, out var position))
                    entries[position] = resolveConflict(section, entries[position], member);
                else
                    entries.Add(member);
            }

            into = into.With(
                section,
                entry.KeyPosition,
                here is YamlNode.Mapping map ? map with { Entries = entries } : more with { Entries = entries }
            );
        }

        return into;
    }
}
