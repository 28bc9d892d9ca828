using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gantry.Manager.Transport;

/// <summary>
/// Describes where a body does not match what its route accepts, in terms of the request. The serializer's own messages
/// name server types, and its null check covers only members, not list elements or dictionary values.
/// </summary>
internal static class RequestBodyValidator
{
    /// <returns>One sentence about the first mismatch; null when there is none.</returns>
    public static string? Find(JsonElement body, JsonTypeInfo type) =>
        body.ValueKind == JsonValueKind.Null
            ? $"The body is null: send an object with {FormatMembers(type)}."
            : Find(body, type, "");

    private static string? Find(JsonElement value, JsonTypeInfo type, string path)
    {
        if (DescribeExpectedType(value, type) is { } expected)
            return $"The body {(path.Length == 0 ? $"is {DescribeKind(value)}" : $"has {DescribeKind(value)} as '{path}'")}; expected {expected}.";
        return type.Kind switch
        {
            JsonTypeInfoKind.Object => FindMissingMember(value, type, path) ?? ValidateMembers(value, type, path),
            JsonTypeInfoKind.Enumerable => ValidateElements(
                value.EnumerateArray().Select((item, index) => (item, $"{path}[{index}]")),
                type
            ),
            JsonTypeInfoKind.Dictionary => ValidateElements(
                value.EnumerateObject().Select(entry => (entry.Value, AppendPath(path, entry.Name))),
                type
            ),
            JsonTypeInfoKind.None => null,
            _ => throw new ArgumentOutOfRangeException(nameof(type), type.Kind, "Unsupported kind of JSON type."),
        };
    }

    private static string? ValidateMembers(JsonElement value, JsonTypeInfo type, string path) =>
        value
            .EnumerateObject()
            .Join(type.Properties, entry => entry.Name, member => member.Name, (entry, member) => (entry, member))
            .Select(known => ValidateMember(known.entry.Value, known.member, AppendPath(path, known.entry.Name)))
            .FirstOrDefault(found => found is not null);

    private static string? ValidateMember(JsonElement value, JsonPropertyInfo member, string path)
    {
        if (value.ValueKind != JsonValueKind.Null)
            return Find(value, GetTypeInfo(member.PropertyType, member.Options), path);
        if (member.IsSetNullable)
            return null;
        return member.IsRequired ? $"'{path}' is null: set a value." : FormatNullError(path);
    }

    private static string? ValidateElements(
        IEnumerable<(JsonElement Value, string Path)> elements,
        JsonTypeInfo type
    ) =>
        elements
            .Select(e =>
                e.Value.ValueKind == JsonValueKind.Null
                    ? FormatNullError(e.Path)
                    : Find(e.Value, GetTypeInfo(type.ElementType ?? typeof(string), type.Options), e.Path)
            )
            .FirstOrDefault(found => found is not null);

    private static string? FindMissingMember(JsonElement value, JsonTypeInfo type, string path)
    {
        if (
            type.Properties.FirstOrDefault(p => p.IsRequired && !value.TryGetProperty(p.Name, out _)) is not { } missing
        )
            return null;
        var members =
            path.Length == 0 ? $"Fields: {FormatMembers(type)}." : $"Fields of '{path}': {FormatMembers(type)}.";
        return $"'{AppendPath(path, missing.Name)}' is missing in the body. {members}";
    }

    /// <returns>A description of the expected type; null if the value is valid.</returns>
    private static string? DescribeExpectedType(JsonElement value, JsonTypeInfo type) =>
        type switch
        {
            { Kind: JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary } => value.ValueKind == JsonValueKind.Object
                ? null
                : "an object",
            { Kind: JsonTypeInfoKind.Enumerable } => value.ValueKind == JsonValueKind.Array ? null : "a list",
            { Type: var one } when one == typeof(bool) => value.ValueKind is JsonValueKind.True or JsonValueKind.False
                ? null
                : "true or false",
            { Type: var one } when one == typeof(int) && value.ValueKind == JsonValueKind.Number => value.TryGetInt32(
                out _
            )
                ? null
                : $"a whole number up to {int.MaxValue}",
            { Type: var one } when one == typeof(int) => "a whole number",
            { Type: var one } when one == typeof(uint) || one == typeof(long) || one == typeof(double) =>
                value.ValueKind == JsonValueKind.Number ? null : "a number",
            _ => value.ValueKind == JsonValueKind.String ? null : "a string",
        };

    private static JsonTypeInfo GetTypeInfo(Type type, JsonSerializerOptions options) =>
        options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private static string FormatNullError(string path) => $"'{path}' is null: set a value or remove it.";

    private static string AppendPath(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    private static string FormatMembers(JsonTypeInfo type) => string.Join(", ", type.Properties.Select(p => p.Name));

    private static string DescribeKind(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "an object",
            JsonValueKind.Array => "a list",
            JsonValueKind.String => "a string",
            JsonValueKind.Number => "a number",
            JsonValueKind.True => "true",
            JsonValueKind.False => "false",
            JsonValueKind.Null or JsonValueKind.Undefined => "null",
            _ => "something else",
        };
}
