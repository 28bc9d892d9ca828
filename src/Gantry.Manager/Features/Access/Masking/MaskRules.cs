using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>Says how each member of the API's documents is masked. Pure.</summary>
internal static partial class MaskRules
{
    private static readonly Dictionary<MaskRule, string[]> Members = new()
    {
        [MaskRule.Always] = ["environment", "envAdd", "variables", "args", "basicAuthUsers"],
        [MaskRule.UnlessLiteral] =
        [
            "annotations",
            "command",
            "dockerfileInline",
            "driverOptions",
            "dump",
            "entrypoint",
            "labels",
            "options",
            "requestHeaders",
            "responseHeaders",
            "secretLabels",
            "serviceLabels",
            "templateLabels",
            "test",
        ],
        [MaskRule.Never] =
        [
            "__metrics_path__",
            "displayState",
            "fullName",
            "hostname",
            "hosts",
            "id",
            "image",
            "name",
            "node",
            "page",
            "ports",
            "service",
            "stack",
            "state",
            "subject",
            "targets",
            "task",
        ],
        [MaskRule.Message] = ["lastLogLines", "message", "text", "value"],
        [MaskRule.Change] = ["changes", "difference"],
    };

    private static readonly Dictionary<string, MaskRule> RulesByMember = Members
        .SelectMany(rule => rule.Value.Select(member => KeyValuePair.Create(member, rule.Key)))
        .ToDictionary();

    /// <param name="hasStack">Whether the member belongs to a stack. Only those come from compose files.</param>
    public static MaskRule Select(JsonElement parent, JsonProperty member, bool hasStack)
    {
        if (!IsFlat(member.Value))
            return MaskRule.KnownValues;
        if (member.Name.EndsWith("Id", StringComparison.Ordinal))
            return MaskRule.Never;
        var isConfigContent = member.NameEquals("value"u8) && parent.TryGetProperty("usedBy"u8, out _);
        if (isConfigContent)
            return MaskRule.File;
        // These are single words that no client parses.
        if (hasStack && member.Name is "user" or "groupAdd" or "maintenance" or "workingDir")
            return MaskRule.Message;
        var rule = RulesByMember.GetValueOrDefault(member.Name);
        return rule == MaskRule.UnlessLiteral && !hasStack ? MaskRule.KnownValues : rule;
    }

    /// <summary>Whether a member of a deployment, an event or a notification can contain what a container has printed.</summary>
    public static bool MayQuoteContainer(string member) =>
        member is "blocked" or "healthOutput" or "message" or "output" or "reason";

    /// <summary>Whether clients may parse the text: as a state, a number, an address, a duration or a time.</summary>
    public static bool IsToken(string text) => TokenRegex().IsMatch(text);

    /// <summary>
    /// Removes the old and the new value from a line of a comparison, if it has commands or has been shortened. A part of a
    /// value would not be recognized.
    /// </summary>
    public static string RemoveDetails(string change)
    {
        if (change.Split(": ", 3) is not [var subject, var path, var details])
            return change;
        var hasCommand =
            RulesByMember.GetValueOrDefault(path.Split('.')[^1]) is MaskRule.Always or MaskRule.UnlessLiteral;
        var hasOnlyNames = path is "environment" or "labels";
        return (hasCommand && !hasOnlyNames) || details.AsSpan().ContainsAny('…', '{')
            ? $"{subject}: {path}: {MaskedValue.Text}"
            : change;
    }

    // The options of a log driver are texts, and those of a route are members with rules of their own.
    private static bool IsFlat(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Object)
            return value.EnumerateObject().All(member => IsText(member.Value));
        return value.ValueKind != JsonValueKind.Array || value.EnumerateArray().All(IsText);
    }

    private static bool IsText(JsonElement value) => value.ValueKind is JsonValueKind.String or JsonValueKind.Null;

    [GeneratedRegex(@"^([A-Za-z_.-]*|[0-9TZ:.+/-]*)\z")]
    private static partial Regex TokenRegex();
}

/// <summary>What a caller who may only read sees of a text.</summary>
internal enum MaskRule
{
    /// <summary>All but the values of variables. A single word, number or time stays, because clients parse those.</summary>
    KnownValues,

    /// <summary>All but the values of variables.</summary>
    Message,

    /// <summary>Nothing.</summary>
    Always,

    /// <summary>All of it.</summary>
    Never,

    /// <summary>The lines that the compose files have as they are, and that therefore come from no variable.</summary>
    UnlessLiteral,

    /// <summary>A line of a comparison: see <see cref="MaskRules.RemoveDetails"/>.</summary>
    Change,

    /// <summary>The content of a config, as base64.</summary>
    File,
}
