using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>Writes JSON for people and scripts: indented, with only the required escapes.</summary>
internal static class JsonFormatter
{
    // Terminals and jq expect 'ü' and '<' unescaped. JSON itself escapes control characters.
    private static readonly JsonWriterOptions IndentedOptions = new()
    {
        Indented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
    private static readonly JsonWriterOptions CompactOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Format<T>(T value, JsonTypeInfo<T> type, bool isIndented = true) =>
        Write(isIndented, writer => JsonSerializer.Serialize(writer, value, type));

    /// <summary>Writes a list as the API returns it, with the items that remain after filtering.</summary>
    public static string FormatList<T>(IEnumerable<T> items, ListResponse<T> list, JsonTypeInfo<T> type) =>
        Write(isIndented: true, writer =>
        {
            writer.WriteStartObject();
            writer.WriteStartArray("items");
            foreach (var item in items)
                JsonSerializer.Serialize(writer, item, type);
            writer.WriteEndArray();
            writer.WriteString("revision", list.Revision);
            if (list.Missing is { } missing)
            {
                writer.WritePropertyName("missing");
                JsonSerializer.Serialize(writer, missing, ApiJsonContext.Default.IReadOnlyListNodeQueryFailure);
            }

            writer.WriteEndObject();
        });

    /// <summary>Indents existing JSON; members that this version does not know are kept.</summary>
    /// <exception cref="CliException">The text is not valid JSON.</exception>
    public static string Format(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return Write(isIndented: true, document.RootElement.WriteTo);
        }
        catch (JsonException ex)
        {
            throw CliException.CreateIncompatibleServerError($"Cannot read the server's response: {ex.Message}", ex);
        }
    }

    public static string Write(bool isIndented, Action<Utf8JsonWriter> write)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, isIndented ? IndentedOptions : CompactOptions))
            write(writer);
        return Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length);
    }
}
