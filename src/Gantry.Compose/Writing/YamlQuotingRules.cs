using System.Text.RegularExpressions;
using Gantry.Compose.Reading;

namespace Gantry.Compose.Writing;

/// <summary>
/// Decides which texts need no quotes in block YAML: those that YAML 1.1 and 1.2 parsers read as the same text. In case
/// of doubt they are quoted.
/// </summary>
internal static partial class YamlQuotingRules
{
    public static bool IsPlain(string text) =>
        BeginningRegex().IsMatch(text)
        && text[^1] is not (' ' or ':')
        && text.All(c => c is >= ' ' and <= '~')
        && !text.Contains(": ", StringComparison.Ordinal)
        && !text.Contains(" #", StringComparison.Ordinal)
        && YamlScalarKindResolver.Resolve(text) is ScalarKind.Text
        && !OldWordRegex().IsMatch(text)
        && (!OldNumberRegex().IsMatch(text) || AddressRegex().IsMatch(text));

    // A word, an absolute or relative path, an option.
    [GeneratedRegex(@"\A(?:[A-Za-z0-9/]|_[A-Za-z]|\.{1,2}/|--?[A-Za-z])")]
    private static partial Regex BeginningRegex();

    // source: yaml.org/type/bool.html, null.html
    [GeneratedRegex(@"\A(?:y|n|yes|no|on|off|true|false|null)\z", RegexOptions.IgnoreCase)]
    private static partial Regex OldWordRegex();

    // Base 60 (22:22), binary, octal and hexadecimal numbers, thousands separators (_ or comma), and dates with or
    // without a time. source: yaml.org/type/int.html, float.html, timestamp.html
    [GeneratedRegex(@"\A(?:[0-9][0-9:._,+eE-]*|0[box][0-9a-fA-F_]+|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}(?:[Tt \t].*)?)\z")]
    private static partial Regex OldNumberRegex();

    [GeneratedRegex(@"\A[0-9]{1,3}(?:\.[0-9]{1,3}){3}\z")]
    private static partial Regex AddressRegex();
}
