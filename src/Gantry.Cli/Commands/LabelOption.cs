using System.CommandLine;

namespace Gantry.Cli.Commands;

/// <summary>Options whose values are <c>KEY=VALUE</c>, or only a key for an empty value.</summary>
internal static class LabelOption
{
    public static Option<string[]> Create() => new("--label") { Description = "Set a label", HelpName = "KEY=VALUE" };

    /// <summary>Creates the option for a command that also changes an existing object.</summary>
    public static Option<string[]> CreateReplacing(string noun) =>
        new("--label")
        {
            Description = $"Labels of the {noun}, which replace all its current labels; '' for none",
            HelpName = "KEY=VALUE",
        };

    /// <returns>Null if the option was not given. Empty texts are skipped, and the last value of a key counts.</returns>
    public static Dictionary<string, string>? Parse(IReadOnlyList<string> pairs) =>
        pairs.Count == 0
            ? null
            : pairs
                .Where(pair => pair.Length > 0)
                .Select(pair => pair.Split('=', 2))
                .GroupBy(parts => parts[0])
                .ToDictionary(group => group.Key, group => group.Last() is [_, var value] ? value : "");
}
