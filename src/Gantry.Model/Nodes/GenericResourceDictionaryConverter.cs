using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gantry.Model.Nodes;

/// <summary><c>{"SSD":3}</c></summary>
public sealed class GenericResourceDictionaryConverter : JsonConverter<GenericResourceDictionary>
{
    public override GenericResourceDictionary Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    )
    {
        if (reader.TokenType != JsonTokenType.StartObject)
            throw new JsonException("Resource counts must be a JSON object with a number for each kind of resource.");
        var counts = new List<(string, long)>();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var kind = reader.GetString() ?? "";
            reader.Read();
            counts.Add((kind, reader.GetInt64()));
        }

        return GenericResourceDictionary.Create(counts);
    }

    public override void Write(Utf8JsonWriter writer, GenericResourceDictionary value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var (kind, count) in value)
            writer.WriteNumber(kind, count);
        writer.WriteEndObject();
    }
}
