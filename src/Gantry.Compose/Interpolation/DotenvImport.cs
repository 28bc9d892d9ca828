using Gantry.Model.Stacks;

namespace Gantry.Compose.Interpolation;

/// <summary>The variables of a <c>.env</c> file that a stack can store.</summary>
/// <param name="LocalNames">The <c>COMPOSE_*</c> variables, which say how a client reads the files, and are left out.</param>
/// <param name="Problems">Why the file cannot be imported; empty if it can.</param>
public sealed record DotenvImport(
    IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<string> LocalNames,
    IReadOnlyList<string> Problems
)
{
    /// <param name="path">For messages.</param>
    public static DotenvImport Parse(string path, string text)
    {
        var parsed = DotenvParser.Parse(path, text, _ => null);
        List<string> problems =
        [
            .. parsed.Problems.Select(problem => problem.ToString()),
            .. parsed.CutValues.Select(cut => cut.Describe()),
        ];
        if (SopsFile.FindFormat(new BundleFile(path, text)) is not null)
            problems.Add("The file is encrypted. Decrypt it, and import the result.");
        var byScope = parsed.Values.ToLookup(variable => variable.Key.StartsWith("COMPOSE_", StringComparison.Ordinal));
        return new(byScope[false].ToDictionary(), [.. byScope[true].Select(variable => variable.Key)], problems);
    }
}
