using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>Writes a stack as a compose file with everything resolved. Keys are sorted.</summary>
public static class ComposeFileWriter
{
    private static readonly JsonWriterOptions IndentedOptions = new()
    {
        Indented = true,

        // The output is for terminals and files, not for HTML: é and < are not escaped.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Write(StackSpec stack, ComposeOutputFormat format) =>
        Write(ComposeDocumentBuilder.Build(stack), format);

    /// <summary>The networks that services use, by their keys in the written file. Sorted.</summary>
    public static IReadOnlyList<string> GetNetworkKeys(StackSpec stack) =>
        [
            .. stack
                .Networks.Select(n => ComposeDocumentBuilder.GetNetworkKey(n.Name, stack))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>The volumes that services use, by their keys in the written file. Sorted.</summary>
    public static IReadOnlyList<string> GetVolumeKeys(StackSpec stack) =>
        [
            .. stack
                .Volumes.Select(v => ComposeDocumentBuilder.GetVolumeKey(v.Name, stack))
                .Order(StringComparer.Ordinal),
        ];

    internal static string Write(JsonObject tree, ComposeOutputFormat format)
    {
        var sorted = SortKeys(tree);
        return format is ComposeOutputFormat.Json ? FormatJson(sorted) : YamlWriter.Write(sorted);
    }

    private static string FormatJson(JsonObject tree)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, IndentedOptions))
            tree.WriteTo(writer);
        return Encoding.UTF8.GetString(buffer.ToArray()) + "\n";
    }

    private static JsonObject SortKeys(JsonObject map) =>
        new(map.OrderBy(m => m.Key, StringComparer.Ordinal).Select(m => KeyValuePair.Create(m.Key, SortKeys(m.Value))));

    private static JsonNode? SortKeys(JsonNode? node) =>
        node switch
        {
            JsonObject map => SortKeys(map),
            JsonArray list => new JsonArray([.. list.Select(SortKeys)]),
            _ => node?.DeepClone(),
        };
}
