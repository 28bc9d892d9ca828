using Gantry.Compose.Mapping;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Merging;

/// <summary>
/// Merges each service over the one that it <c>extends</c>. As the specification demands, this happens within one
/// document, before files are merged; documents are in long forms.
/// </summary>
/// <param name="load">Loads a file of the bundle, in long forms, by its path from the project folder; reports a problem
/// and returns null if there is none.</param>
/// <param name="folder">The folder to which paths of the documents refer, relative to the project folder.</param>
internal sealed class ExtendsStage(
    Func<string, YamlValue, YamlNode.Mapping?> load,
    YamlDocumentMerger merge,
    string folder,
    ComposeExpansionLimits budget,
    ComposeProblemCollector problems
)
{
    private const int MaxNamesShown = 10;

    private readonly Dictionary<(string File, string Service), YamlNode.Mapping?> _resolved = [];
    private readonly List<(string File, string Service)> _chain = [];

    /// <summary>Returns the document with every <c>extends</c> resolved and removed.</summary>
    public YamlNode.Mapping Apply(YamlNode.Mapping document)
    {
        if (document.Find("services") is not { Value: YamlNode.Mapping services } section)
            return document;

        // The previous document's services with the same names are different ones.
        _resolved.Clear();
        var entries = services.Entries.Select(e =>
            e.Value is YamlNode.Mapping service && service.Find("extends") is not null
                ? e with
                {
                    Value = Resolve(services, "", e.Key, service) ?? service.Without("extends"),
                }
                : e
        );
        return document.With("services", section.KeyPosition, services with { Entries = [.. entries] });
    }

    private YamlNode.Mapping? Resolve(YamlNode.Mapping services, string file, string name, YamlNode.Mapping service)
    {
        if (_resolved.TryGetValue((file, name), out var known))
            return known;
        if (service.Find("extends") is not { } entry || entry.Value.IsNull)
            return service.Without("extends");

        var declared = new YamlValue(entry.Value, $"services.{name}.extends", problems);
        if (_chain.Contains((file, name)))
        {
            declared.ReportError(
                "extends_cycle",
                $"Circular extends between services: {string.Join(" -> ", _chain.Select(c => c.Service).Append(name))}."
            );
            return null;
        }

        _chain.Add((file, name));
        var extended = Extend(services, file, name, service, declared);
        _chain.RemoveAt(_chain.Count - 1);
        _resolved[(file, name)] = extended;
        return extended;
    }

    private YamlNode.Mapping? Extend(
        YamlNode.Mapping services,
        string file,
        string name,
        YamlNode.Mapping service,
        YamlValue declared
    )
    {
        var declaration = new ExtendsDeclaration();
        ExtendsAndIncludeMapper.ExtendsTable.Read(declared, declaration);
        if (declaration.Service is null)
        {
            if (declared.Node is YamlNode.Mapping)
                declared.ReportError("bad_extends", $"{declared.Path} has no service.", "{1} has no service.");
            return null;
        }

        if (!budget.HasNodes || ResolveBaseService(services, file, declaration, declared) is not { } below)
            return null;

        var extended = merge.MergeServices(
            merge.NormalizeService(below),
            service.Without("extends"),
            $"services.{name}"
        ) with
        {
            Tag = service.Tag,
        };

        // One large base under many services can grow huge, like YAML aliases.
        if (budget.TryAddNodes(extended))
            return extended;
        declared.ReportError(
            "yaml_too_large",
            $"After resolving extends, the services have more than {ComposeExpansionLimits.MaxNodes:N0} values."
        );
        return null;
    }

    private YamlNode.Mapping? ResolveBaseService(
        YamlNode.Mapping services,
        string file,
        ExtendsDeclaration declaration,
        YamlValue declared
    )
    {
        var (from, others) = (file, services);
        if (declaration.File is not null)
        {
            from = RemoteComposePathDetector.Is(declaration.File)
                ? declaration.File
                : PathNormalizer.Clean(
                    PathNormalizer.Join(file.Length == 0 ? folder : PathNormalizer.GetFolder(file), declaration.File)
                );
            if (load(from, declared) is not { } document)
                return null;
            others = document["services"] as YamlNode.Mapping ?? new YamlNode.Mapping(document.Position, []);
        }

        var named = others[declaration.Service!];
        if (named is { IsNull: true })
            named = new YamlNode.Mapping(named.Position, []);
        if (named is not YamlNode.Mapping service)
        {
            var suggestion = SpellingAdvisor.FindNearest(declaration.Service!, others.Entries.Select(e => e.Key));
            declared.ReportError(
                "bad_extends",
                $"{declared.Path} refers to {ComposeProblemCollector.Quote(declaration.Service!)}, which is not a service of {(from.Length == 0 ? "this file" : ComposeProblemCollector.Quote(from))}.",
                suggestion is not null
                    ? $"Did you mean `{suggestion}`?"
                    : $"Services in that file: {(others.Entries.Count == 0 ? "none" : string.Join(", ", others.Entries.Take(MaxNamesShown).Select(e => e.Key)))}."
            );
            return null;
        }

        return Resolve(others, from, declaration.Service!, service);
    }
}
