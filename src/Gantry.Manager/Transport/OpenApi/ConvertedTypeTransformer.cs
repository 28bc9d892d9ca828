using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Nodes;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Gantry.Manager.Transport.OpenApi;

/// <summary>Describes the types that have a JSON converter, such as IDs and enums. The framework allows any value for them.</summary>
internal sealed class ConvertedTypeTransformer : IOpenApiSchemaTransformer
{
    /// <summary>An optional ID gets no shared schema, because Kiota reads "null or a reference to a string" as an object.</summary>
    public static string? CreateReferenceId(JsonTypeInfo info) =>
        Nullable.GetUnderlyingType(info.Type) is { IsEnum: false } && info.Kind == JsonTypeInfoKind.None
            ? null
            : OpenApiOptions.CreateDefaultSchemaReferenceId(info);

    public Task TransformAsync(
        OpenApiSchema schema,
        OpenApiSchemaTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        var info = context.JsonTypeInfo;
        if (schema.Type is null)
            Describe(schema, info.Type);
        else if (info is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } item })
            schema.Items ??= Describe(new OpenApiSchema(), item);
        else if (info is { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } value })
            schema.AdditionalProperties ??= Describe(new OpenApiSchema(), value);
        return Task.CompletedTask;
    }

    private static OpenApiSchema Describe(OpenApiSchema schema, Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type == typeof(GenericResourceDictionary))
        {
            schema.Type = JsonSchemaType.Object;
            schema.AdditionalProperties = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64" };
            return schema;
        }

        // A shared schema has an ID, and its references allow null where needed.
        var isShared = schema.Metadata?.TryGetValue("x-schema-id", out var id) is true && id is string { Length: > 0 };
        var isNullable = type != declared && !isShared;
        schema.Type = isNullable ? JsonSchemaType.String | JsonSchemaType.Null : JsonSchemaType.String;
        if (type.IsEnum)
            schema.Enum =
            [
                .. Enum.GetNames(type).Select(name => JsonValue.Create(JsonNamingPolicy.CamelCase.ConvertName(name))),
                .. isNullable ? (JsonNode[])[JsonNullSentinel.JsonNull] : [],
            ];
        return schema;
    }
}
