using System.Text.RegularExpressions;

namespace Gantry.Model.Tasks;

/// <summary>A search in logs, which runs on the nodes.</summary>
/// <param name="Pattern">A regular expression without backreferences and lookarounds.</param>
/// <param name="Context">The number of lines to return before and after each match.</param>
/// <param name="TimeoutSeconds">How long a node may search in past lines.</param>
public sealed record LogSearch(string Pattern, int Context, int TimeoutSeconds)
{
    /// <summary>Creates a matcher whose time is linear in the length of a line.</summary>
    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    /// <exception cref="NotSupportedException">The pattern needs backtracking, or is too large.</exception>
    public Regex CreateRegex() =>
        new(Pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, TimeSpan.FromSeconds(5));
}
