using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gantry.Cli.Output;

/// <summary>
/// Converts JSON to YAML: block style, with quotes around strings that YAML could read as another type.
/// </summary>
internal static class JsonToYamlConverter
{
    /// <summary>Separates two documents of a stream.</summary>
    public const string Separator = "---";

    private static readonly string[] ReservedWords = ["true", "false", "null", "yes", "no", "on", "off", "y", "n", "~"];

    public static string Convert<T>(T value, JsonTypeInfo<T> type) =>
        Convert(JsonSerializer.SerializeToElement(value, type));

    public static string Convert(JsonElement json)
    {
        var text = new StringBuilder();
        WriteBlock(text, json, indent: 0);
        return text.ToString().TrimEnd('\n');
    }

    private static void WriteBlock(StringBuilder text, JsonElement json, int indent)
    {
        if (json.ValueKind == JsonValueKind.Object && json.EnumerateObject().Any())
            WriteMembers(text, json, indent);
        else if (json.ValueKind == JsonValueKind.Array && json.GetArrayLength() > 0)
            WriteItems(text, json, indent);
        else
            text.Append(FormatScalar(json)).Append('\n');
    }

    private static void WriteMembers(StringBuilder text, JsonElement json, int indent)
    {
        foreach (var member in json.EnumerateObject())
        {
            text.Append(' ', indent).Append(FormatString(member.Name)).Append(':');
            if (!IsNested(member.Value))
            {
                text.Append(' ').Append(FormatScalar(member.Value)).Append('\n');
                continue;
            }

            text.Append('\n');
            WriteBlock(text, member.Value, indent + 2);
        }
    }

    private static void WriteItems(StringBuilder text, JsonElement json, int indent)
    {
        foreach (var item in json.EnumerateArray())
        {
            text.Append(' ', indent).Append("- ");
            if (!IsNested(item))
            {
                text.Append(FormatScalar(item)).Append('\n');
                continue;
            }

            // The first line of a nested value goes on the same line as the dash.
            var nested = new StringBuilder();
            WriteBlock(nested, item, indent + 2);
            text.Append(nested.ToString().AsSpan(indent + 2));
        }
    }

    private static bool IsNested(JsonElement json) =>
        (json.ValueKind == JsonValueKind.Object && json.EnumerateObject().Any())
        || (json.ValueKind == JsonValueKind.Array && json.GetArrayLength() > 0);

    private static string FormatScalar(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.String => FormatString(json.GetString() ?? ""),
            JsonValueKind.Object => "{}",
            JsonValueKind.Array => "[]",
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False or JsonValueKind.Null =>
                json.GetRawText(),
            JsonValueKind.Undefined => "null",
            _ => throw new InvalidOperationException($"Cannot write {json.ValueKind} as YAML."),
        };

    private static string FormatString(string value)
    {
        var isPlain =
            value.Length > 0
            && (char.IsAsciiLetter(value[0]) || value[0] is '/' or '_')
            && value.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '/' or ' ' or '@' or '+' or ':')
            && !value.Contains(": ", StringComparison.Ordinal)
            && value[^1] is not (' ' or ':')
            && !ReservedWords.Contains(value, StringComparer.OrdinalIgnoreCase);
        return isPlain ? value : $"\"{JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
    }
}
