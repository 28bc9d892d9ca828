using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gantry.Compose.Writing;

/// <summary>Writes JSON as block YAML. Quotes every text that a parser of YAML 1.1 or 1.2 could read as another type.</summary>
public static class YamlWriter
{
    /// <summary>Separates two documents of a stream.</summary>
    public const string Separator = "---";

    /// <returns>The document without a final line break.</returns>
    public static string Format<T>(T value, JsonTypeInfo<T> type) =>
        Write(JsonSerializer.SerializeToNode(value, type)).TrimEnd();

    public static string Write(JsonNode? tree)
    {
        using var text = new StringWriter();
        var emitter = new Emitter(text, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n"));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Emit(emitter, tree);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        return text.ToString();
    }

    private static void Emit(Emitter emitter, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject map:
                emitter.Emit(new MappingStart());
                foreach (var (key, value) in map)
                {
                    emitter.Emit(ToScalar(key));
                    Emit(emitter, value);
                }

                emitter.Emit(new MappingEnd());
                break;
            case JsonArray list:
                emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Block));
                foreach (var item in list)
                    Emit(emitter, item);
                emitter.Emit(new SequenceEnd());
                break;
            case JsonValue when node.GetValueKind() is JsonValueKind.String:
                emitter.Emit(ToScalar(node.GetValue<string>()));
                break;
            default:
                emitter.Emit(new Scalar(node?.ToJsonString() ?? "null"));
                break;
        }
    }

    private static Scalar ToScalar(string text) =>
        new(
            AnchorName.Empty,
            TagName.Empty,
            text,
            YamlQuotingRules.IsPlain(text) ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted,
            isPlainImplicit: true,
            isQuotedImplicit: true
        );
}
