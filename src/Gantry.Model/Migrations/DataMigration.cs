using System.Collections.ObjectModel;
using System.Text.Json.Nodes;

namespace Gantry.Model.Migrations;

/// <summary>
/// The step from one data version to the next. Its converters edit JSON in place, and use no stored record, because
/// those change. They also get JSON that has the new form already, and must leave that as it is.
/// </summary>
public sealed record DataMigration
{
    /// <summary>By the number of a kind of stored object. A converter must not change an object's key.</summary>
    public IReadOnlyDictionary<int, Action<JsonObject>> ObjectConverters { get; init; } =
        ReadOnlyDictionary<int, Action<JsonObject>>.Empty;

    /// <summary>By a pattern for files in a node's data directory, such as <c>routes.json</c> or <c>tasks/*.json</c>.</summary>
    public IReadOnlyDictionary<string, Action<JsonNode>> FileConverters { get; init; } =
        ReadOnlyDictionary<string, Action<JsonNode>>.Empty;
}
