using System.Text.RegularExpressions;

namespace Gantry.Model.Services;

/// <summary>
/// The condition of an <c>if</c> in a template: a value, or <c>eq</c>, <c>ne</c>, <c>not</c>, <c>and</c> or <c>or</c>
/// applied to conditions. All values are texts, and the empty one is false. source: Go text/template/funcs.go
/// </summary>
public sealed partial class TemplateCondition
{
    /// <summary>The maximum length in characters, which also limits the nesting of parentheses.</summary>
    private const int MaxLength = 1_000;

    private readonly string _function = "";
    private readonly List<TemplateCondition> _arguments = [];
    private readonly TemplatePlaceholder? _operand;

    private TemplateCondition(TemplatePlaceholder operand) => _operand = operand;

    private TemplateCondition(string function, List<TemplateCondition> arguments) =>
        (_function, _arguments) = (function, arguments);

    /// <summary>The values to compare. Operands that cannot be parsed are included as unsupported.</summary>
    public IEnumerable<TemplatePlaceholder> Operands =>
        _operand is null ? _arguments.SelectMany(argument => argument.Operands) : [_operand];

    /// <param name="parseOperand">Parses a value, such as <c>.Task.Slot</c> or <c>env "NAME"</c>.</param>
    internal static TemplateCondition Parse(string text, Func<string, TemplatePlaceholder> parseOperand)
    {
        string[] words =
            text.Length > MaxLength
                ? []
                : [.. WordsRegex().Match(text).Groups["word"].Captures.Select(word => word.Value)];
        return words switch
        {
            [['(', .. var inner, ')']] => Parse(inner.Trim(), parseOperand),
            ["not", _] or ["ne", _, _] or ["eq" or "and" or "or", _, _, ..] => new TemplateCondition(
                words[0],
                [.. words.Skip(1).Select(word => Parse(word, parseOperand))]
            ),
            _ => new TemplateCondition(parseOperand(text)),
        };
    }

    internal bool IsTrue(Func<TemplatePlaceholder, string> getValue) => Evaluate(getValue).Length > 0;

    private static string Format(bool value) => value ? "true" : "";

    private string Evaluate(Func<TemplatePlaceholder, string> getValue)
    {
        if (_operand is not null)
            return getValue(_operand);
        var values = _arguments.ConvertAll(argument => argument.Evaluate(getValue));
        return _function switch
        {
            "eq" => Format(values.Skip(1).Contains(values[0])),
            "ne" => Format(values[0] != values[1]),
            "not" => Format(values[0].Length == 0),
            "and" => values.Contains("") ? "" : values[^1],
            _ => values.Find(value => value.Length > 0) ?? "",
        };
    }

    // A word is a text in quotes, a group in balanced parentheses, or a name.
    [GeneratedRegex(
        """\A(?>\s*(?<word>"[^"]*"|`[^`]*`|\((?>"[^"]*"|`[^`]*`|[^()]|(?<open>\()|(?<-open>\)))*(?(open)(?!))\)|[^\s()"`]+))+\z"""
    )]
    private static partial Regex WordsRegex();
}
