using System.Text;
using System.Text.RegularExpressions;

namespace Gantry.Model.Services;

/// <summary>
/// The value of a secret or config that is expanded for each task (compose: <c>template_driver: golang</c>). It has
/// Swarm's placeholders and conditions, but is no Go program: see <see cref="TemplatePlaceholderKind"/>. Bytes outside
/// of placeholders are kept as they are. source: swarmkit template/context.go, Go text/template/parse/lex.go
/// </summary>
public sealed partial class SecretOrConfigTemplate
{
    private const string Open = "{{";
    private const string Close = "}}";
    private static readonly char[] Spaces = [' ', '\t', '\r', '\n'];

    // A value may be in any encoding: as Latin-1, each of its bytes is one character.
    private readonly List<(string Text, TemplatePlaceholder? Then)> _parts = [];

    private SecretOrConfigTemplate() { }

    /// <summary>The placeholders of all branches, and the values in conditions.</summary>
    public IEnumerable<TemplatePlaceholder> Placeholders =>
        _parts.Select(p => p.Then).OfType<TemplatePlaceholder>().Concat(Operands);

    /// <summary>The values in conditions.</summary>
    internal IEnumerable<TemplatePlaceholder> Operands => _parts.SelectMany(p => p.Then?.Condition?.Operands ?? []);

    public static SecretOrConfigTemplate Parse(ReadOnlySpan<byte> value)
    {
        var template = new SecretOrConfigTemplate();
        var text = Encoding.Latin1.GetString(value);
        var index = 0;
        for (
            var open = text.IndexOf(Open, StringComparison.Ordinal);
            open >= 0;
            open = text.IndexOf(Open, index, StringComparison.Ordinal)
        )
        {
            var close = FindClosingBraces(text, open + Open.Length);
            var inner = close < 0 ? "" : text[(open + Open.Length)..close];
            var trimsBefore = inner is ['-', ' ' or '\t' or '\r' or '\n', ..];
            var trimsAfter = inner is [.., ' ' or '\t' or '\r' or '\n', '-'];
            var before = text[index..open];
            var line = 1 + text.AsSpan(0, open).Count('\n');
            template._parts.Add(
                (
                    trimsBefore ? before.TrimEnd(Spaces) : before,
                    close < 0
                        ? new TemplatePlaceholder(TemplatePlaceholderKind.Unclosed, "", Open, line)
                        : Read(
                            inner[(trimsBefore ? 1 : 0)..(trimsAfter ? ^1 : ^0)].Trim(Spaces),
                            text[open..(close + Close.Length)],
                            line
                        )
                )
            );
            index = close < 0 ? text.Length : close + Close.Length;
            while (trimsAfter && index < text.Length && Spaces.Contains(text[index]))
                index++;
        }

        template._parts.Add((text[index..], null));
        template.RejectUnmatched();
        return template;
    }

    /// <param name="getValue">
    /// Called for every value in a condition, then for the placeholders of the branches that apply.
    /// </param>
    public async Task<byte[]> ExpandAsync(Func<TemplatePlaceholder, Task<byte[]>> getValue)
    {
        var operands = new Dictionary<TemplatePlaceholder, string>();
        foreach (var operand in Operands)
            operands[operand] = Encoding.Latin1.GetString(await getValue(operand));

        using var expanded = new MemoryStream();
        foreach (var (text, then) in SelectParts(operand => operands[operand]))
        {
            expanded.Write(Encoding.Latin1.GetBytes(text));
            if (then is not null)
                expanded.Write(await getValue(then));
        }

        return expanded.ToArray();
    }

    /// <returns>The text of the branches that apply, with their placeholders not yet expanded.</returns>
    internal string ResolveConditions(Func<TemplatePlaceholder, string> getValue) =>
        string.Concat(
            SelectParts(getValue)
                .Select(part =>
                    DecodeUtf8(part.Text)
                    + part.Then switch
                    {
                        null => "",
                        { Kind: TemplatePlaceholderKind.Text } quoted => quoted.Name,
                        { Written: var rawText } => Open + rawText.Trim('{', '}').Trim('-') + Close,
                    }
                )
        );

    private IEnumerable<(string Text, TemplatePlaceholder? Then)> SelectParts(
        Func<TemplatePlaceholder, string> getValue
    )
    {
        // IsDecided: no later branch of this `if` applies.
        var outer = new Stack<(bool IsActive, bool IsDecided)>();
        var (isActive, isDecided) = (true, true);
        foreach (var (text, then) in _parts)
        {
            var isControl =
                then?.Kind is TemplatePlaceholderKind.If or TemplatePlaceholderKind.Else or TemplatePlaceholderKind.End;
            if (isActive)
                yield return (text, isControl ? null : then);
            if (then is { Kind: TemplatePlaceholderKind.If })
            {
                outer.Push((isActive, isDecided));
                isDecided = !isActive;
            }

            if (then is { Kind: TemplatePlaceholderKind.End })
            {
                (isActive, isDecided) = outer.Pop();
            }
            else if (isControl)
            {
                isActive = !isDecided && then!.Condition?.IsTrue(getValue) is not false;
                isDecided |= isActive;
            }
        }
    }

    // An `if` without an `end`, or an `else` or `end` without an `if`.
    private void RejectUnmatched()
    {
        var open = new Stack<int>();
        var unmatched = new List<int>();
        foreach (var (index, kind) in _parts.Select(part => part.Then?.Kind).Index())
        {
            if (kind is TemplatePlaceholderKind.If)
                open.Push(index);
            else if (kind is TemplatePlaceholderKind.Else or TemplatePlaceholderKind.End && open.Count == 0)
                unmatched.Add(index);
            else if (kind is TemplatePlaceholderKind.End)
                open.Pop();
        }

        foreach (var index in unmatched.Concat(open))
            _parts[index] = (
                _parts[index].Text,
                _parts[index].Then! with
                {
                    Kind = TemplatePlaceholderKind.Unsupported,
                }
            );
    }

    /// <returns>
    /// Where the placeholder's closing braces are; braces in quotes and comments do not count. -1 when there are none.
    /// </returns>
    private static int FindClosingBraces(string text, int index)
    {
        if (CommentStartRegex().Match(text, index) is { Success: true } comment)
            index = text.IndexOf("*/", comment.Index + comment.Length, StringComparison.Ordinal) is >= 0 and var end
                ? end
                : text.Length;
        while (index < text.Length && !text.AsSpan(index).StartsWith(Close, StringComparison.Ordinal))
            index += QuotedRegex().Match(text, index) is { Success: true, Length: var length } ? length : 1;
        return index < text.Length ? index : -1;
    }

    private static TemplatePlaceholder Read(string inner, string rawText, int line)
    {
        var (text, displayText) = (DecodeUtf8(inner), DecodeUtf8(rawText));
        if (text is "else" or "end")
            return new TemplatePlaceholder(
                text == "end" ? TemplatePlaceholderKind.End : TemplatePlaceholderKind.Else,
                "",
                displayText,
                line
            );
        if (BranchRegex().Match(text) is not { Success: true } branch)
            return ReadValue(text, displayText, line);
        return new TemplatePlaceholder(
            branch.Groups["else"].Success ? TemplatePlaceholderKind.Else : TemplatePlaceholderKind.If,
            "",
            displayText,
            line
        )
        {
            Condition = TemplateCondition.Parse(text[branch.Length..], operand =>
                ReadValue(operand, displayText, line)
            ),
        };
    }

    private static TemplatePlaceholder ReadValue(string text, string displayText, int line)
    {
        if (text.StartsWith("/*", StringComparison.Ordinal) && text.EndsWith("*/", StringComparison.Ordinal))
            return new TemplatePlaceholder(TemplatePlaceholderKind.Text, "", displayText, line);
        if (SwarmPlaceholderExpander.Fields.Contains(text))
            return new TemplatePlaceholder(TemplatePlaceholderKind.Field, text, displayText, line);
        if (text == ".Service.Labels")
            return new TemplatePlaceholder(TemplatePlaceholderKind.Labels, "", displayText, line);
        if (SwarmPlaceholderExpander.ParseLabel(text) is { } label)
            return new TemplatePlaceholder(TemplatePlaceholderKind.Label, label, displayText, line);
        if (CallRegex().Match(text) is not { Success: true } call)
            return new TemplatePlaceholder(TemplatePlaceholderKind.Unsupported, "", displayText, line);
        var kind = call.Groups["function"].Value switch
        {
            "env" => TemplatePlaceholderKind.Variable,
            "secret" => TemplatePlaceholderKind.Secret,
            "config" => TemplatePlaceholderKind.Config,
            _ => TemplatePlaceholderKind.Text,
        };
        return new TemplatePlaceholder(kind, call.Groups["name"].Value, displayText, line);
    }

    private static string DecodeUtf8(string bytes) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes));

    [GeneratedRegex(@"\A(?<else>else\s+)?if\b\s*")]
    private static partial Regex BranchRegex();

    [GeneratedRegex(@"\G(?:-[ \t\r\n])?/\*")]
    private static partial Regex CommentStartRegex();

    [GeneratedRegex(@"\G(?:""(?>(?:[^""\\\n]|\\.)*)""|`[^`]*`)")]
    private static partial Regex QuotedRegex();

    [GeneratedRegex(@"\A(?:(?<function>env|secret|config)\s+)?(?:""(?<name>[^""\\\n]*)""|`(?<name>[^`]*)`)\z")]
    private static partial Regex CallRegex();
}
