using System.Text.RegularExpressions;

namespace Gantry.Web.Client;

/// <summary>Finds the files and secrets that a refused deploy lacks, so that the editor can offer to add them. Pure.</summary>
public static partial class MissingInputs
{
    /// <returns>Paths in the project. A variable without a value asks for <c>.env</c>.</returns>
    public static IEnumerable<string> FindFiles(IEnumerable<string> problems) =>
        problems.Select(FindFile).OfType<string>().Distinct();

    /// <returns>The full names of the stored secrets that have no value.</returns>
    public static IEnumerable<string> FindSecrets(IEnumerable<string> problems) =>
        problems.SelectMany(problem => SecretRegex().Matches(problem)).Select(match => match.Groups["name"].Value);

    private static string? FindFile(string problem)
    {
        if (VariableRegex().IsMatch(problem))
            return EditedStackFiles.EnvFile;
        return FileRegex().Match(problem) is { Success: true } match ? match.Groups["path"].Value : null;
    }

    [GeneratedRegex(@"\[variable_(required|not_set)\]", RegexOptions.ExplicitCapture)]
    private static partial Regex VariableRegex();

    [GeneratedRegex(
        @"'(\./)?(?<path>[^']+)' not found.*\[file_missing\]|the file (\./)?(?<path>.+) was not uploaded",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex FileRegex();

    [GeneratedRegex(@"The secret (?<name>\S+) has no value yet")]
    private static partial Regex SecretRegex();
}
