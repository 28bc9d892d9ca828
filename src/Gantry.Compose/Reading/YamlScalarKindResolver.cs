using System.Text.RegularExpressions;

namespace Gantry.Compose.Reading;

/// <summary>
/// Determines the type of a plain scalar by YAML 1.2's core schema. source: yaml.org/spec/1.2.2 chapter 10.3
/// </summary>
internal static partial class YamlScalarKindResolver
{
    public static ScalarKind Resolve(string text) =>
        text switch
        {
            "" or "~" or "null" or "Null" or "NULL" => ScalarKind.Null,
            "true" or "True" or "TRUE" or "false" or "False" or "FALSE" => ScalarKind.Bool,
            _ => ResolveNumber(text),
        };

    private static ScalarKind ResolveNumber(string text)
    {
        // Most scalars are words: checking the first character avoids the regular expressions. Anything longer than
        // this is not a number.
        const int longestNumber = 64;
        if (text.Length > longestNumber || !(char.IsAsciiDigit(text[0]) || text[0] is '-' or '+' or '.'))
            return ScalarKind.Text;
        if (IntegerRegex().IsMatch(text))
            return ScalarKind.Integer;
        return FloatRegex().IsMatch(text) ? ScalarKind.Float : ScalarKind.Text;
    }

    [GeneratedRegex(@"\A(?:[-+]?[0-9]+|0o[0-7]+|0x[0-9a-fA-F]+)\z")]
    private static partial Regex IntegerRegex();

    [GeneratedRegex(
        @"\A(?:[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))\z"
    )]
    private static partial Regex FloatRegex();
}
