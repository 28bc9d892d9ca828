using System.Text.RegularExpressions;
using Gantry.Model.Ingress;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>
/// One host and path that a Traefik rule such as <c>Host(`a.test`) &amp;&amp; PathPrefix(`/api`)</c> matches.
/// </summary>
/// <param name="Host">The host, or null for every host.</param>
/// <param name="Path">The path prefix, or null for every path.</param>
/// <param name="IsExact">False if the rule has further conditions, and matches only some of these requests.</param>
internal sealed partial record TraefikRule(string? Host, string? Path, bool IsExact)
{
    private const int MaxDepth = 8;
    private const int MaxAlternatives = 1_000;

    private static readonly TraefikRule Unknown = new(null, null, IsExact: false);

    /// <summary>Returns alternatives that together cover every request that the rule matches.</summary>
    public static List<TraefikRule> Parse(string rule, int depth = 0) =>
        depth > MaxDepth
            ? [Unknown]
            : [.. Split(rule.Trim(), "||").SelectMany(alternative => ParseConjunction(alternative, depth)).Distinct()];

    private static List<TraefikRule> ParseConjunction(string text, int depth) =>
        Split(text, "&&")
            .Select(part => IsWrapped(part) ? Parse(part[1..^1], depth + 1) : ParseMatcher(part))
            .Aggregate(
                (left, right) =>
                    (long)left.Count * right.Count > MaxAlternatives
                        ? [Unknown]
                        : [.. left.SelectMany(_ => right, Combine)]
            );

    private static TraefikRule Combine(TraefikRule left, TraefikRule right) =>
        new(
            left.Host ?? right.Host,
            left.Path ?? right.Path,
            left.IsExact
                && right.IsExact
                && (left.Host is null || right.Host is null)
                && (left.Path is null || right.Path is null)
        );

    private static List<TraefikRule> ParseMatcher(string text) =>
        CallRegex().Match(text) is { Success: true } call
            ?
            [
                .. QuotedRegex()
                    .Matches(call.Groups["values"].Value)
                    .Select(value => Create(call.Groups["name"].Value, value.Groups[1].Value)),
            ]
            : [Unknown];

    // Traefik 2 has regular expressions in braces.
    private static TraefikRule Create(string matcher, string value)
    {
        if (matcher.Equals("Host", StringComparison.OrdinalIgnoreCase))
            return IngressHostNameNormalizer.Normalize(value) is var host && IngressHostNameNormalizer.IsValid(host)
                ? new(host, null, IsExact: true)
                : Unknown;
        var literal = value.Split('{')[0];
        return IngressRouteMapper.IsPath(literal)
            ? new(
                null,
                literal,
                IsExact: literal == value && matcher.Equals("PathPrefix", StringComparison.OrdinalIgnoreCase)
            )
            : Unknown;
    }

    private static bool IsWrapped(string text) =>
        text.StartsWith('(') && text.EndsWith(')') && Split(text[1..^1], ")").Count() == 1;

    /// <summary>Splits at a separator outside of parentheses and quotes.</summary>
    private static IEnumerable<string> Split(string text, string separator)
    {
        var (depth, isQuoted, start) = (0, false, 0);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is '`' or '"')
            {
                isQuoted = !isQuoted;
            }
            else if (!isQuoted && depth == 0 && text.AsSpan(i).StartsWith(separator, StringComparison.Ordinal))
            {
                yield return text[start..i].Trim();
                start = i + separator.Length;
                i = start - 1;
            }
            else if (!isQuoted)
            {
                depth +=
                    text[i] == '(' ? 1
                    : text[i] == ')' ? -1
                    : 0;
            }
        }

        yield return text[start..].Trim();
    }

    [GeneratedRegex(
        """\A(?<name>Host|Path|PathPrefix)\(\s*(?<values>(?:[`"][^`"]+[`"][\s,]*)+)\)\z""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex CallRegex();

    [GeneratedRegex("""[`"]([^`"]+)[`"]""")]
    private static partial Regex QuotedRegex();
}
