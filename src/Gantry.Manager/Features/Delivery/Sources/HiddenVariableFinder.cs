using System.Text.RegularExpressions;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Finds the values of a commit that have no effect, because a stored variable takes their place. Pure.</summary>
internal static class HiddenVariableFinder
{
    /// <summary>Lists the stored variables that hide a value which this commit, or an earlier one, has changed.</summary>
    /// <param name="last">The files of the last deploy.</param>
    /// <param name="known">The result for the last commit.</param>
    public static List<string> Find(Bundle last, CommitFiles files, IReadOnlyList<string> known) =>
        [
            .. from stored in files.StoredVariables.OrderBy(variable => variable.Key, StringComparer.Ordinal)
            let value = FindOwnValue(files.Gathered.Bundle, stored.Key)
            where value is not null && value != stored.Value
            where known.Contains(stored.Key) || (FindOwnValue(last, stored.Key) ?? value) != value
            select stored.Key,
        ];

    // That of the project's .env, or else the default in ${NAME:-default}.
    private static string? FindOwnValue(Bundle bundle, string name) =>
        bundle.Variables.GetValueOrDefault(name)
        ?? bundle
            .ComposeFiles.Select(file => Regex.Match(file.Content, $@"(?<!\$)\$\{{{Regex.Escape(name)}:?-([^}}]*)\}}"))
            .LastOrDefault(match => match.Success)
            ?.Groups[1]
            .Value;
}
