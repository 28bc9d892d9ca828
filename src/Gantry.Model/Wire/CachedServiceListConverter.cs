using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gantry.Model.Wire;

/// <summary>
/// Serializes each list of services once and reuses the bytes whenever the same object is written again, because a
/// thousand nodes are sent the same names. Objects written this way must never change.
/// </summary>
public sealed class CachedServiceListConverter : JsonConverter<IReadOnlyList<ServiceNetworkEndpoints>>
{
    private static readonly ConditionalWeakTable<ServiceNetworkEndpoints, byte[]> Cache = [];

    public override IReadOnlyList<ServiceNetworkEndpoints>? Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) =>
        JsonSerializer.Deserialize(
            ref reader,
            JsonWithoutDefaults.GetTypeInfo<IReadOnlyList<ServiceNetworkEndpoints>>()
        );

    public override void Write(
        Utf8JsonWriter writer,
        IReadOnlyList<ServiceNetworkEndpoints> value,
        JsonSerializerOptions options
    )
    {
        writer.WriteStartArray();
        foreach (var service in value)
            writer.WriteRawValue(Cache.GetValue(service, JsonWithoutDefaults.WriteBytes), skipInputValidation: true);
        writer.WriteEndArray();
    }
}
