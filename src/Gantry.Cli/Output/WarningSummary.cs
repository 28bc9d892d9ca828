using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>Shortens the warnings of a change to one screen. Pure.</summary>
internal static class WarningSummary
{
    /// <summary>A warning takes two or three lines of a terminal.</summary>
    private const int MaxWarnings = 8;

    /// <param name="groups">Worst first.</param>
    public static List<string> Format(IReadOnlyList<WarningGroup> groups, bool isVerbose)
    {
        List<string> all = [.. groups.SelectMany(group => group.Messages)];
        if (isVerbose || all.Count <= MaxWarnings)
            return all;

        var byDanger = groups.ToLookup(group => group.Kind == WarningGroup.Dangers);
        List<string> shown =
        [
            .. byDanger[true].SelectMany(group => group.Messages),
            .. byDanger[false].Take(MaxWarnings).Select(group => group.Summarize()),
        ];
        return shown.Count == all.Count
            ? all
            : [.. shown, $"Showing {shown.Count} of {all.Count} warnings. List all with --verbose."];
    }
}
