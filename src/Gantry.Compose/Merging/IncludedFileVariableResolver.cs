using Gantry.Compose.Interpolation;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Merging;

/// <summary>Determines the variables for an included file.</summary>
public static class IncludedFileVariableResolver
{
    /// <param name="parent">The including file's variables, which take precedence.</param>
    /// <param name="envFiles">Env files of the <c>include</c>; a later one wins.</param>
    /// <param name="problems">Errors in these files.</param>
    /// <returns>The variables that the env files add to the parent's.</returns>
    public static IReadOnlyDictionary<string, string> ResolveAdditional(
        IReadOnlyDictionary<string, string> parent,
        IEnumerable<BundleFile> envFiles,
        out IReadOnlyList<ComposeProblem> problems
    )
    {
        var added = new Dictionary<string, string>(StringComparer.Ordinal);
        var found = new List<ComposeProblem>();
        foreach (var file in envFiles)
        {
            var parsed = DotenvParser.Parse(file.Path, file.Content, parent.GetValueOrDefault, added);
            found.AddRange(parsed.Problems);
            foreach (var (name, value) in parsed.Values)
            {
                if (!parent.ContainsKey(name))
                    added[name] = value;
            }
        }

        problems = found;
        return added;
    }

    /// <summary>Combines both sets of variables.</summary>
    public static IReadOnlyDictionary<string, string> Merge(
        this IReadOnlyDictionary<string, string> parent,
        IReadOnlyDictionary<string, string> added
    )
    {
        if (added.Count == 0)
            return parent;
        var all = new Dictionary<string, string>(added, StringComparer.Ordinal);
        foreach (var (name, value) in parent)
            all[name] = value;
        return all;
    }
}
