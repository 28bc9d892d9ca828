using Gantry.Compose.Interpolation;
using Gantry.Compose.LongForms;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Merging;

/// <summary>
/// Merges a project's documents into one: interpolates each, resolves its includes and extends, and merges them.
/// </summary>
internal sealed class ComposeProjectMerger
{
    private readonly Bundle _bundle;
    private readonly bool _interpolates;
    private readonly ComposeProblemCollector _problems;
    private readonly ComposeExpansionLimits _budget = new();
    private readonly LongSyntaxStage _longForms;
    private readonly YamlDocumentMerger _merge;
    private readonly IncludeStage _includes;

    /// <param name="interpolates">False leaves variables unchanged, except in references to other files.</param>
    public ComposeProjectMerger(Bundle bundle, bool interpolates, ComposeProblemCollector problems)
    {
        (_bundle, _interpolates, _problems) = (bundle, interpolates, problems);
        _longForms = new LongSyntaxStage(problems) { LeavesVariables = !interpolates };
        _merge = new YamlDocumentMerger(problems);
        _includes = new IncludeStage(bundle, _merge, _budget, ReadIncluded, problems);
    }

    /// <inheritdoc cref="LongSyntaxStage.ExtendedServices"/>
    public IReadOnlyCollection<string> ExtendedServices => _longForms.ExtendedServices;

    /// <returns>
    /// The document in the long syntax, with paths relative to the project folder; null if it grew too large, which is
    /// reported.
    /// </returns>
    public YamlNode.Mapping? Read(IReadOnlyList<YamlNode.Mapping> documents, ComposeReadSettings scope)
    {
        var interpolation = new InterpolationStage(scope.Variables, _problems, _budget)
        {
            IsOff = !_interpolates,
            Files = _bundle.Files,
        };
        var bases = new ExtendsFileLoader(_bundle, interpolation, _longForms, _merge, _problems);
        var extends = new ExtendsStage(bases.Load, _merge, scope.Folder, _budget, _problems);

        YamlNode.Mapping? merged = null;
        foreach (var document in documents)
        {
            var whole = RelativePathRewriter.FromProject(
                _longForms.Apply((YamlNode.Mapping)interpolation.Expand(document)),
                scope.Folder
            );

            // Before extends, because a service may extend one from an included file.
            whole = extends.Apply(
                _includes.Apply(whole, scope with { Chain = [.. scope.Chain, .. GetDisplayNames(document, scope)] })
            );
            merged = merged is null ? _merge.NormalizeDocument(whole) : _merge.Merge(merged, whole);
        }

        return _budget.HasNodes && _budget.HasIncludes ? merged : null;
    }

    // A compose file has the path that the user typed. If that is not absolute, its base is unknown here, and a cycle
    // is detected one step later.
    private IEnumerable<string> GetDisplayNames(YamlNode.Mapping document, ComposeReadSettings scope)
    {
        var file = document.Position.File;
        var folder = _bundle.ProjectDirectory?.TrimEnd('/') + "/";
        if (scope.IsIncluded)
            return [PathNormalizer.Clean(file)];
        return file.StartsWith('/')
            ? [file.StartsWith(folder, StringComparison.Ordinal) ? file[folder.Length..] : file]
            : [];
    }

    private YamlNode.Mapping? ReadIncluded(IReadOnlyList<YamlNode.Mapping> documents, ComposeReadSettings scope)
    {
        if (Read(documents, scope) is not { } merged)
            return null;
        if (!_budget.TryAddIncludedNodes(merged))
        {
            _problems.AddError(
                merged.Position,
                "yaml_too_large",
                $"After resolving includes, the files have more than {ComposeExpansionLimits.MaxIncludedNodes:N0} values."
            );
            return null;
        }

        return PassThroughVariables(merged, scope);
    }

    // Passes through the values of variables that only the included project has.
    private YamlNode.Mapping PassThroughVariables(YamlNode.Mapping document, ComposeReadSettings scope)
    {
        if (
            scope.OwnVariables.Count == 0
            || !_interpolates
            || document.Find("services") is not { Value: YamlNode.Mapping services } section
        )
            return document;
        var changed = services.Entries.Select(e =>
            e.Value is YamlNode.Mapping service
            && service.Find("environment") is { Value: YamlNode.Mapping environment } entry
                ? e with
                {
                    Value = service.With(
                        "environment",
                        entry.KeyPosition,
                        environment with
                        {
                            Entries = [.. environment.Entries.Select(FillValue)],
                        }
                    ),
                }
                : e
        );
        return document.With("services", section.KeyPosition, services with { Entries = [.. changed] });

        YamlMappingEntry FillValue(YamlMappingEntry variable) =>
            variable.Value.IsNull && scope.OwnVariables.TryGetValue(variable.Key, out var value)
                ? variable with
                {
                    Value = YamlNode.CreateText(variable.Value.Position, value),
                }
                : variable;
    }
}

/// <summary>The settings for reading a compose file: the project's own, or those of <c>include</c>.</summary>
/// <param name="Folder">The folder to which relative paths refer, relative to the project folder.</param>
/// <param name="OwnVariables">Those of <paramref name="Variables"/> that come only from env files of <c>include</c>,
/// not from the project.</param>
/// <param name="Chain">The files that include this one, outermost first, by normalized path.</param>
internal sealed record ComposeReadSettings(
    string Folder,
    IReadOnlyDictionary<string, string> Variables,
    IReadOnlyDictionary<string, string> OwnVariables,
    IReadOnlyList<string> Chain,
    bool IsIncluded
);
