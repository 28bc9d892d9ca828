using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Wire;

/// <summary>
/// Serializes equal specs to equal text: no default values, members sorted by name. Spec hashes depend on it, so an
/// upgrade that adds a member with a default changes no hash and restarts nothing (a fixture holds old hashes).
/// </summary>
public static class CanonicalJson
{
    public static string ComputeHash(ContainerSpec spec) =>
        StableHash.ComputeSha256Hex(Serialize(spec, JsonWithoutDefaults.GetTypeInfo<ContainerSpec>()));

    public static string ComputeHash(ServiceSpec spec) =>
        StableHash.ComputeSha256Hex(Serialize(spec, JsonWithoutDefaults.GetTypeInfo<ServiceSpec>()));

    private static string Serialize<T>(T value, JsonTypeInfo<T> type) =>
        Canonicalize(JsonSerializer.SerializeToNode(value, type))?.ToJsonString() ?? "";

    private static JsonNode? Canonicalize(JsonNode? node) =>
        node switch
        {
            // An empty object means the same as an omitted one: all its members have their defaults.
            JsonObject members => new JsonObject(
                members
                    .Select(m => KeyValuePair.Create(m.Key, Canonicalize(m.Value)))
                    .Where(m => m.Value is not JsonObject { Count: 0 })
                    .OrderBy(m => m.Key, StringComparer.Ordinal)
            ),
            JsonArray items => new JsonArray([.. items.Select(Canonicalize)]),
            _ => node?.DeepClone(),
        };
}
