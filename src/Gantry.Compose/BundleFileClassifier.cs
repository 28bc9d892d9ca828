using System.Collections.ObjectModel;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Merging;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>Classifies the files of a bundle by purpose.</summary>
public static class BundleFileClassifier
{
    /// <summary>
    /// Returns the bundle's variables together with the stored ones and those of its env file, and any errors in that file.
    /// </summary>
    public static DotenvParseResult ReadVariables(Bundle bundle)
    {
        var stored = (bundle.StoredVariables ?? ReadOnlyDictionary<string, string>.Empty)
            .ExceptBy(bundle.OverridingVariables ?? [], variable => variable.Key)
            .ToDictionary();
        var local = ReadLocalVariables(bundle, stored);
        return local with
        {
            Values = local
                .Values.Concat(stored)
                .GroupBy(v => v.Key)
                .ToDictionary(same => same.Key, same => same.Last().Value),
        };
    }

    private static DotenvParseResult ReadLocalVariables(Bundle bundle, Dictionary<string, string> stored)
    {
        if (bundle.EnvFile is not { } path)
            return new DotenvParseResult(bundle.Variables, []);
        if (bundle.Find(path) is not { } file)
            return new DotenvParseResult(
                bundle.Variables,
                [
                    new ComposeProblem(
                        ProblemSeverity.Error,
                        "file_missing",
                        "The env file is missing from the request.",
                        path,
                        0,
                        0
                    ),
                ]
            );
        var parsed = DotenvParser.Parse(file.Path, file.Content, name =>
            stored.GetValueOrDefault(name) ?? bundle.Variables.GetValueOrDefault(name)
        );
        return parsed with { Values = parsed.Values.Merge(bundle.Variables) };
    }

    /// <summary>
    /// Returns the paths of the files that compose files name, other than for secrets, and of the env file.
    /// </summary>
    /// <param name="stack">The stack that was read from the bundle.</param>
    /// <param name="yamlCache">Cache of parsed files.</param>
    public static IReadOnlyCollection<string> GetReferencedFiles(
        StackSpec stack,
        Bundle bundle,
        ParsedYamlCache yamlCache
    )
    {
        var references = ComposeFileReferences.Collect(bundle.ComposeFiles, bundle.Variables, yamlCache);
        var named = references
            .Files.Select(f => f.Path)
            .Concat(references.Includes.SelectMany(i => i.Paths))
            .Concat(stack.Configs.Select(c => c.File))
            .Append(bundle.EnvFile);
        var secrets = NormalizePaths(stack.Secrets.Select(s => s.File));
        var shown = NormalizePaths(named).Except(secrets).ToHashSet(StringComparer.Ordinal);
        return [.. bundle.Files.Select(f => f.Path).Where(p => shown.Contains(PathNormalizer.Clean(p)))];
    }

    private static IEnumerable<string> NormalizePaths(IEnumerable<string?> paths) =>
        paths.OfType<string>().Select(PathNormalizer.Clean);
}
