namespace Gantry.Model.ProjectFiles;

/// <summary>
/// A pattern of an ignore file, split at its slashes. A part is <c>**</c> for any number of folders, or a name with
/// <c>*</c>, <c>?</c>, <c>[a-c]</c> and <c>\</c>.
/// </summary>
/// <remarks>Not a regular expression, whose time the author of a pattern could choose.</remarks>
/// <param name="negations">The characters that negate a class if it begins with one: git also has <c>!</c>, and Docker only <c>^</c>.</param>
public sealed class PathPattern(IReadOnlyList<string> parts, string negations)
{
    public const string AnyFolders = "**";

    /// <summary>Whether it matches the path, or a folder that the path is in.</summary>
    public bool MatchesOrContains(string[] names) => FindLengths(names).Count > 0;

    public bool Matches(string[] names) => FindLengths(names).Contains(names.Length);

    /// <summary>Whether it could match the folder, or something in it.</summary>
    public bool MayReach(string[] folder) =>
        parts.Contains(AnyFolders) || parts.Zip(folder).All(pair => MatchesName(pair.First, pair.Second));

    /// <returns>For each match, how many of the names it takes, in ascending order.</returns>
    private List<int> FindLengths(string[] names)
    {
        List<int> lengths = [0];
        foreach (var part in parts)
        {
            if (lengths.Count == 0)
                break;

            lengths =
                part == AnyFolders
                    ? [.. Enumerable.Range(lengths[0], names.Length - lengths[0] + 1)]
                    :
                    [
                        .. lengths
                            .Where(index => index < names.Length && MatchesName(part, names[index]))
                            .Select(index => index + 1),
                    ];
        }

        return lengths;
    }

    // After a mismatch, the last star takes one more character.
    private bool MatchesName(string pattern, string name)
    {
        var at = 0;
        var index = 0;
        var afterStar = -1;
        var starEnd = 0;
        while (index < name.Length)
        {
            var length = MatchCharacter(pattern.AsSpan(at), name[index]);
            if (at < pattern.Length && pattern[at] == '*')
            {
                afterStar = ++at;
                starEnd = index;
            }
            else if (length > 0)
            {
                at += length;
                index++;
            }
            else if (afterStar >= 0)
            {
                at = afterStar;
                index = ++starEnd;
            }
            else
                return false;
        }

        return !pattern.AsSpan(at).ContainsAnyExcept('*');
    }

    /// <returns>The length of the pattern's first element if that matches, and otherwise 0.</returns>
    private int MatchCharacter(ReadOnlySpan<char> pattern, char character) =>
        pattern switch
        {
            [] => 0,
            ['?', ..] => 1,
            ['\\', var escaped, ..] => escaped == character ? 2 : 0,
            ['[', _, ..] => MatchClass(pattern, character),
            _ => pattern[0] == character ? 1 : 0,
        };

    private int MatchClass(ReadOnlySpan<char> pattern, char character)
    {
        var isNegated = negations.Contains(pattern[1]);
        var first = isNegated ? 2 : 1;
        var isMember = false;
        for (var at = first; at < pattern.Length; at++)
        {
            if (pattern[at] == ']' && at > first)
                return isMember == isNegated ? 0 : at + 1;

            var low = ReadMember(pattern, ref at);
            var high = low;
            if (pattern[at..] is [_, '-', not ']', ..])
            {
                at += 2;
                high = ReadMember(pattern, ref at);
            }

            isMember |= character >= low && character <= high;
        }

        return 0;
    }

    private static char ReadMember(ReadOnlySpan<char> pattern, ref int at) =>
        pattern[at..] is ['\\', _, ..] ? pattern[++at] : pattern[at];
}
