using System.Diagnostics.CodeAnalysis;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>A parsed constraint: <c>property operator operands</c>.</summary>
internal sealed record ParsedConstraint(string Property, ConstraintOperator Operator, IReadOnlyList<string> Operands)
{
    private const string Operators = "==, !=, =~, <, <=, >, >=, in (a, b), notin (a, b) or exists";

    // Longer ones first: "<=" begins with "<".
    private static readonly (string Sign, ConstraintOperator Operator)[] Signs =
    [
        ("==", ConstraintOperator.Equal),
        ("!=", ConstraintOperator.NotEqual),
        ("=~", ConstraintOperator.Matches),
        ("<=", ConstraintOperator.AtMost),
        (">=", ConstraintOperator.AtLeast),
        ("<", ConstraintOperator.Less),
        (">", ConstraintOperator.More),
    ];

    /// <returns>What is wrong, for display; null when <paramref name="parts"/> is set.</returns>
    public static string? TryRead(string text, [NotNull] out ParsedConstraint? parts)
    {
        parts = new ParsedConstraint("", ConstraintOperator.Equal, []);
        var whole = text.Trim();
        var end = whole.IndexOfAny([' ', '\t', '=', '!', '<', '>', '~']);
        var property = end < 0 ? whole : whole[..end];
        if (property.Length == 0)
            return "must start with a node property, for example 'node.labels.zone == eu'.";

        var rest = whole[property.Length..].TrimStart();
        foreach (var (sign, op) in Signs)
        {
            if (!rest.StartsWith(sign, StringComparison.Ordinal))
                continue;
            var operand = rest[sign.Length..].Trim();
            if (operand.Length == 0)
                return $"a value is missing after {sign}.";
            parts = new ParsedConstraint(property, op, [operand]);
            return null;
        }

        return TryReadKeywordOperator(property, rest, ref parts);
    }

    private static string? TryReadKeywordOperator(string property, string rest, ref ParsedConstraint parts)
    {
        if (rest.Equals("exists", StringComparison.OrdinalIgnoreCase))
        {
            parts = new ParsedConstraint(property, ConstraintOperator.Exists, []);
            return null;
        }

        if (rest.Length == 0)
            return $"an operator is missing after '{property}'. Use {Operators}.";
        var (word, op) = rest.StartsWith("notin", StringComparison.OrdinalIgnoreCase)
            ? ("notin", ConstraintOperator.NotIn)
            : ("in", ConstraintOperator.In);
        if (
            !rest.StartsWith(word, StringComparison.OrdinalIgnoreCase)
            || !(rest.Length == word.Length || rest[word.Length] is ' ' or '(')
        )
            return $"'{rest.Split(' ')[0]}' is not an operator. Use {Operators}.";

        var list = rest[word.Length..].Trim();
        var values = list is ['(', .. var inner, ')']
            ? inner.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            : [];
        if (values.Length == 0)
            return $"'{word}' must be followed by a list in parentheses, for example '{word} (eu, us)'.";
        parts = new ParsedConstraint(property, op, values);
        return null;
    }
}
