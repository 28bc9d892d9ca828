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
internal sealed class ExtendsStage(Func<string, YamlValue, YamlNode.Mapping?> load, YamlDocumentMerger merge, string folder, ComposeExpansionLimits budget, ComposeProblemCollector log)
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
        var entries = services.Entries.Select(e => e.Value is YamlNode.Mapping service && service.Find("extends") is not null
            ? e with { Value = Resolve(services, "", e.Key, service) ?? service.Without("extends") }
            : e);
        return document.With("services", section.KeyPosition, services with { Entries = [.. entries] });
    }

    private YamlNode.Mapping? Resolve(YamlNode.Mapping services, string file, string name, YamlNode.Mapping service)
    {
        if (_resolved.TryGetValue((file, name), out var known))
            return known;
        if (service.Find("extends") is not { } entry || entry.Value.IsNull)
            return service.Without("extends");

        var written = new YamlValue(entry.Value, $"services.{name}.extends", log);
        if (_chain.Contains((file, name)))
        {
            written.ReportError("extends_cycle", $"Circular extends between services: {string.Join(" -> ", _chain.Select(c => c.Service).Append(name))}.");
            return null;
        }

        _chain.Add((file, name));
        var extended = Extend(services, file, name, service, written);
        _chain.RemoveAt(_chain.Count - 1);
        _resolved[(file, name)] = extended;
        return extended;
    }

    private YamlNode.Mapping? Extend(YamlNode.Mapping services, string file, string name, YamlNode.Mapping service, YamlValue written)
    {
        var draft = new ExtendsDeclaration();
        ExtendsAndIncludeMapper.ExtendsTable.Read(written, draft);
        if (draft.Service is null)
        {
            if (written.Node is YamlNode.Mapping)
                written.ReportError("bad_extends", $"{written.Path} has no service.", "{1} has no service.");
            return null;
        }

        if (!budget.HasNodes || ResolveBaseService(services, file, draft, written) is not { } below)
            return null;

        var extended = merge.MergeServices(merge.NormalizeService(below), service.Without("extends"), $"services.{name}") with { Tag = service.Tag };

        // One large base under many services can grow huge, like YAML aliases.
        if (budget.TryAddNodes(extended))
            return extended;
        written.ReportError("yaml_too_large", $"After resolving extends, the services have more than {ComposeExpansionLimits.MaxNodes:N0} values.");
        return null;
    }

    private YamlNode.Mapping? ResolveBaseService(YamlNode.Mapping services, string file, ExtendsDeclaration draft, YamlValue written)
    {
        var (from, others) = (file, services);
        if (draft.File is not null)
        {
            from = RemoteComposePathDetector.Is(draft.File) ? draft.File : PathNormalizer.Clean(PathNormalizer.Join(file.Length == 0 ? folder : PathNormalizer.GetFolder(file), draft.File));
            if (load(from, written) is not { } document)
                return null;
            others = document["services"] as YamlNode.Mapping ?? new YamlNode.Mapping(document.Position, []);
        }

        var named = others[draft.Service!];
        if (named is { IsNull: true })
            named = new YamlNode.Mapping(named.Position, []);
        if (named is not YamlNode.Mapping service)
        {
            var near = SpellingAdvisor.FindNearest(draft.Service!, others.Entries.Select(e => e.Key));
            written.ReportError(
                "bad_extends",
                $"{written.Path} refers to {ComposeProblemCollector.Quote(draft.Service!)}, which is not a service of {(from.Length == 0 ? "this file" : ComposeProblemCollector.Quote(from))}.",
                near is not null ? $"Did you mean `{near}`?" : $"Services in that file: {(others.Entries.Count == 0 ? "none" : string.Join(", ", others.Entries.Take(MaxNamesShown).Select(e => e.Key)))}.");
            return null;
        }

        return Resolve(others, from, draft.Service!, service);
    }
}
