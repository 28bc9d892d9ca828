using System.Text.Json.Nodes;
using Gantry.Manager.Transport.Grpc;
using Gantry.Manager.Transport.OpenApi;
using Gantry.UnitTests.Testing;
using Google.Protobuf.Reflection;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Compares the messages of control.proto with the schemas of their REST routes.</summary>
public sealed class GrpcContractTests : IAsyncLifetime
{
    private JsonNode _document = null!;

    public async ValueTask InitializeAsync()
    {
        await using var rig = await ApiRig.StartAsync();
        _document = JsonNode.Parse(
            await OpenApiDocumentBuilder.WriteAsync(rig.App.Services, TestContext.Current.CancellationToken)
        )!;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public void Every_field_of_every_method_exists_in_its_REST_route() =>
        Assert.Empty(
            PairMessages().SelectMany(pair => pair.Grpc.Except(pair.Rest).Select(field => $"{pair.Message}.{field}"))
        );

    [Fact]
    public void The_fields_that_only_REST_has_are_documented()
    {
        var rows =
            from pair in PairMessages()
            from field in pair.Rest.Except(pair.Grpc)
            group $"`{field}`" by pair.Message into fields
            select $"| `{fields.Key}` | {string.Join(", ", fields.Distinct())} |\n";

        GeneratedFile.AssertIsCurrent(
            "docs/grpc-gaps.md",
            "# Fields that gRPC lacks\n\nThis page is generated. Use the REST API for these fields.\n\n| Message | Fields |\n|---|---|\n"
                + string.Concat(rows.Order(StringComparer.Ordinal))
        );
    }

    internal static IEnumerable<string> FindMethods(string method, string pattern) =>
        GrpcRouteTable
            .Routes.Where(entry => entry.Value.Method.Method == method && entry.Value.Path == pattern)
            .Select(entry => entry.Key);

    private IEnumerable<FieldNames> PairMessages() => ControlServiceBinder.Service.Methods.SelectMany(PairMessages);

    private IEnumerable<FieldNames> PairMessages(MethodDescriptor method)
    {
        var route = GrpcRouteTable.Routes[method.Name];
        var operation = _document["paths"]![route.Path]![route.Method.Method.ToLowerInvariant()]!;
        var query = (operation["parameters"]?.AsArray() ?? [])
            .Where(p => $"{p!["in"]}" == "query")
            .Select(p => $"{p!["name"]}")
            .ToList();
        var input = Pair(method.InputType, GetSchema(operation["requestBody"])).ToList();
        // A list has a method of its own for watching, and the first field fills the path.
        string[] ofWatch = query.Contains("watch") ? ["watch", "since"] : [];
        input[0] = input[0] with
        {
            Grpc = input[0].Grpc.Skip(route.Path.Count(c => c == '{')).Except(ofWatch),
            Rest = input[0].Rest.Concat(query).Except(ofWatch),
        };
        // The messages of a watch wrap those of its list.
        return RestRequest.IsWatch(method)
            ? input
            : input.Concat(Pair(method.OutputType, GetSchema(operation["responses"]!.AsObject().First().Value)));
    }

    private static JsonNode? GetSchema(JsonNode? message) => message?["content"]?.AsObject().First().Value?["schema"];

    private IEnumerable<FieldNames> Pair(MessageDescriptor message, JsonNode? schema)
    {
        var properties = Resolve(schema)?["properties"]?.AsObject() ?? [];
        var fields = message.Fields.InFieldNumberOrder();
        return fields
            .Where(field =>
                field is { FieldType: FieldType.Message, IsMap: false, MessageType.File.Package: "gantry.v1" }
            )
            .SelectMany(field => Pair(field.MessageType, properties[field.JsonName]))
            .Prepend(
                new FieldNames(
                    message.Name,
                    fields.Select(field => field.JsonName),
                    properties.Select(property => property.Key)
                )
            );
    }

    private JsonNode? Resolve(JsonNode? schema) =>
        schema?["$ref"] is { } reference ? Resolve(_document["components"]!["schemas"]![$"{reference}".Split('/')[^1]])
        : (schema?["items"] ?? schema?["oneOf"]?.AsArray().First(choice => choice!["$ref"] is not null)) is { } inner
            ? Resolve(inner)
        : schema;

    private sealed record FieldNames(string Message, IEnumerable<string> Grpc, IEnumerable<string> Rest);
}
