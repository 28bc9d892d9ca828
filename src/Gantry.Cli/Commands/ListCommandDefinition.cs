using System.Text.Json.Serialization.Metadata;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>How to fetch and show a list.</summary>
/// <param name="ChangeJson">Null if the list cannot be watched.</param>
internal sealed record ListCommandDefinition<T>(
    TableDefinition<T> Shape,
    JsonTypeInfo<ListResponse<T>> Json,
    JsonTypeInfo<WatchEvent<T>>? ChangeJson = null
)
    where T : class;
