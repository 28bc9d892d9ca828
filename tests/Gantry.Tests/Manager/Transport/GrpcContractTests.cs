using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Manager.Transport.Grpc;
using Google.Protobuf.Reflection;

namespace Gantry.Tests.Manager.Transport;

/// <summary>A field of control.proto that its REST route lacks would be refused, or always empty.</summary>
public sealed partial class GrpcContractTests
{
    private static readonly JsonNode Document = ReadDocument();

    [Fact]
    public void Every_field_of_every_method_exists_in_its_REST_route()
    {
        List<string> missing = [];
        foreach (var method in ControlServiceBinder.Service.Methods)
        {
            var route = GrpcRouteTable.Routes[method.Name].Split(' ', '?');
            var operation = Document["paths"]!.AsObject().Single(path => IsSame(path.Key, route[1])).Value![
                route[0].ToLowerInvariant()
            ]!;
            var query = (operation["parameters"]?.AsArray() ?? [])
                .Where(p => $"{p!["in"]}" == "query")
                .Select(p => $"{p!["name"]}");
            var body = method
                .InputType.Fields.InFieldNumberOrder()
                .Where(field =>
                    !route[1].Contains($"{{{field.Name}}}", StringComparison.Ordinal) && !query.Contains(field.JsonName)
                );
            missing.AddRange(FindMissing(body, GetSchema(operation["requestBody"])));

            // The messages of a watch wrap those of its list.
            if (route.Length == 2)
                missing.AddRange(
                    FindMissing(
                        method.OutputType.Fields.InFieldNumberOrder(),
                        GetSchema(operation["responses"]!.AsObject().First().Value)
                    )
                );
        }

        Assert.True(missing.Count == 0, string.Join('\n', missing));
    }

    internal static IEnumerable<string> FindMethods(string method, string pattern) =>
        GrpcRouteTable
            .Routes.Where(entry => IsSame(entry.Value.Split('?')[0], $"{method} {pattern}"))
            .Select(entry => entry.Key);

    private static bool IsSame(string one, string other) =>
        Placeholder().Replace(one, "*") == Placeholder().Replace(other, "*");

    private static JsonNode? GetSchema(JsonNode? message) => message?["content"]?.AsObject().First().Value?["schema"];

    private static IEnumerable<string> FindMissing(IEnumerable<FieldDescriptor> fields, JsonNode? schema) =>
        fields.SelectMany(field =>
            Resolve(schema)?["properties"]?[field.JsonName] is not { } property ? [field.FullName]
            : field is { FieldType: FieldType.Message, IsMap: false, MessageType.File.Package: "gantry.v1" }
                ? FindMissing(field.MessageType.Fields.InFieldNumberOrder(), property)
            : []
        );

    private static JsonNode? Resolve(JsonNode? schema) =>
        schema?["$ref"] is { } reference ? Resolve(Document["components"]!["schemas"]![$"{reference}".Split('/')[^1]])
        : (schema?["items"] ?? schema?["oneOf"]?.AsArray().First(choice => choice!["$ref"] is not null)) is { } inner
            ? Resolve(inner)
        : schema;

    private static JsonNode ReadDocument([CallerFilePath] string here = "") =>
        JsonNode.Parse(
            File.ReadAllText(Path.GetFullPath(Path.Combine(here, "..", "..", "..", "..", "..", "docs", "openapi.json")))
        )!;

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();
}
