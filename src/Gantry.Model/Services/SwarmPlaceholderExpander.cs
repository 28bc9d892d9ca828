using System.Text;
using System.Text.RegularExpressions;

namespace Gantry.Model.Services;

/// <summary>
/// Expands Swarm's templates, such as <c>{{.Task.Slot}}</c>, whose value differs per task. Templates that do not start
/// with one of Swarm's roots are meant for other programs and left unchanged. Pure.
/// </summary>
public static partial class SwarmPlaceholderExpander
{
    public const string ServiceId = ".Service.ID";
    public const string ServiceName = ".Service.Name";
    public const string NodeId = ".Node.ID";
    public const string NodeHostname = ".Node.Hostname";
    public const string NodeOs = ".Node.Platform.OS";
    public const string NodeArchitecture = ".Node.Platform.Architecture";
    public const string TaskId = ".Task.ID";
    public const string TaskName = ".Task.Name";
    public const string TaskSlot = ".Task.Slot";

    /// <summary>The supported template fields, besides labels of the service.</summary>
    public static readonly IReadOnlyList<string> Fields =
    [
        ServiceId,
        ServiceName,
        NodeId,
        NodeHostname,
        NodeOs,
        NodeArchitecture,
        TaskId,
        TaskName,
        TaskSlot,
    ];

    private const string Open = "{{";
    private const string Close = "}}";

    /// <returns>The first template that cannot be expanded, as written; null when all can.</returns>
    public static string? FindFirstUnknown(string text)
    {
        if (ParseConditional(text) is { } template)
            return template.Placeholders.FirstOrDefault(placeholder => !IsSupported(placeholder))?.Written;
        string? unknown = null;
        Replace(text, (rawText, inner) =>
        {
            if (!Fields.Contains(inner) && ParseLabel(inner) is null)
                unknown ??= rawText;
            return rawText;
        });
        return unknown;
    }

    /// <summary>Names of the service labels that the text refers to.</summary>
    public static IReadOnlyList<string> FindLabels(string text)
    {
        var labels = FindOperands(text, TemplatePlaceholderKind.Label).ToList();
        Replace(text, (rawText, inner) =>
        {
            if (ParseLabel(inner) is { } label)
                labels.Add(label);
            return rawText;
        });
        return labels;
    }

    /// <summary>
    /// Replaces labels by their values, also in conditions. If these depend on nothing else, they are decided.
    /// </summary>
    public static string FillLabels(string text, IReadOnlyDictionary<string, string> labels)
    {
        if (!FindOperands(text, TemplatePlaceholderKind.Field).Any())
            text = ResolveConditions(text, labels);
        return Replace(text, (rawText, inner) =>
            ParseLabel(inner) is { } label
                ? labels.GetValueOrDefault(label, rawText)
                : LabelRegex()
                    .Replace(rawText, match =>
                        labels.TryGetValue(match.Groups["name"].Value, out var value) ? $"`{value}`" : match.Value
                    )
        );
    }

    public static bool ContainsField(string text, string field)
    {
        var isHeld = FindOperands(text, TemplatePlaceholderKind.Field).Contains(field);
        Replace(text, (rawText, inner) =>
        {
            isHeld |= inner == field;
            return rawText;
        });
        return isHeld;
    }

    /// <param name="values">Values by field, see <see cref="Fields"/>. Other templates are left unchanged.</param>
    public static string Fill(string text, IReadOnlyDictionary<string, string> values) =>
        Replace(text, (rawText, inner) => values.GetValueOrDefault(inner) ?? rawText);

    /// <summary>
    /// Like <see cref="Fill"/>, but first keeps of each <c>if</c> the branch that applies to these values.
    /// </summary>
    public static string Expand(string text, IReadOnlyDictionary<string, string> values) =>
        Fill(ResolveConditions(text, values), values);

    private static string ResolveConditions(string text, IReadOnlyDictionary<string, string> values) =>
        ParseConditional(text)
            ?.ResolveConditions(p =>
                p.Kind == TemplatePlaceholderKind.Text ? p.Name : values.GetValueOrDefault(p.Name, "")
            )
        ?? text;

    // An `else` or `end` does not show which program it is meant for, so a text with a Swarm condition is treated as a
    // Swarm template throughout.
    private static SecretOrConfigTemplate? ParseConditional(string text) =>
        text.Contains(Open, StringComparison.Ordinal) && ConditionRegex().IsMatch(text)
            ? SecretOrConfigTemplate.Parse(Encoding.UTF8.GetBytes(text))
            : null;

    private static IEnumerable<string> FindOperands(string text, TemplatePlaceholderKind kind) =>
        (ParseConditional(text)?.Operands ?? []).Where(operand => operand.Kind == kind).Select(operand => operand.Name);

    private static bool IsSupported(TemplatePlaceholder placeholder) =>
        placeholder.Kind
            is TemplatePlaceholderKind.Field
                or TemplatePlaceholderKind.Label
                or TemplatePlaceholderKind.Text
                or TemplatePlaceholderKind.If
                or TemplatePlaceholderKind.Else
                or TemplatePlaceholderKind.End;

    private static string Replace(string text, Func<string, string, string> getValue)
    {
        if (!text.Contains(Open, StringComparison.Ordinal))
            return text;
        var filled = new StringBuilder();
        var index = 0;
        for (
            var open = text.IndexOf(Open, StringComparison.Ordinal);
            open >= 0;
            open = text.IndexOf(Open, open, StringComparison.Ordinal)
        )
        {
            var close = text.IndexOf(Close, open + Open.Length, StringComparison.Ordinal);
            var end = close < 0 ? text.Length : close + Close.Length;
            var inner = text[(open + Open.Length)..(close < 0 ? text.Length : close)];
            if (!SwarmFieldRegex().IsMatch(inner))
            {
                open++;
                continue;
            }

            filled.Append(text, index, open - index).Append(getValue(text[open..end], close < 0 ? "" : inner.Trim()));
            index = open = end;
        }

        return filled.Append(text, index, text.Length - index).ToString();
    }

    /// <returns>The name of the service label that a placeholder refers to; null for other placeholders.</returns>
    internal static string? ParseLabel(string inner) =>
        LabelRegex().Match(inner) is { Success: true } match && match.Length == inner.Length
            ? match.Groups["name"].Value
            : null;

    [GeneratedRegex(@"\{\{-?\s*(?:else\s+)?if\b[^{}]*[\s(]\.(?:Service|Node|Task)\b")]
    private static partial Regex ConditionRegex();

    [GeneratedRegex(@"(?:\A|[\s(])\.(?:Service|Node|Task)\b")]
    private static partial Regex SwarmFieldRegex();

    [GeneratedRegex(
        @"(?:\.Service\.Labels\.(?<name>[A-Za-z0-9_]+)|index\s+\.Service\.Labels\s+(?:""(?<name>[^""\\]+)""|`(?<name>[^`]+)`))"
    )]
    private static partial Regex LabelRegex();
}
