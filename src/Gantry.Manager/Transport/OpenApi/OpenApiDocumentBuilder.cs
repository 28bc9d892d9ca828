using System.Text.Json.Serialization;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace Gantry.Manager.Transport.OpenApi;

/// <summary>Builds the OpenAPI document of the control API from the rule of each route.</summary>
internal static class OpenApiDocumentBuilder
{
    private const string Name = "v1";
    private const string TokenScheme = "token";

    private static readonly int[] ProblemsOfAnyRoute = [400, 401, 403, 421, 500];

    /// <summary>The query parameters that are true or false.</summary>
    private static readonly string[] Flags =
    [
        "aborted",
        "all",
        "brief",
        "deleteData",
        "dryRun",
        "follow",
        "force",
        "pause",
        "previous",
        "refused",
        "runJobs",
        "scheduled",
        "size",
        "volumes",
        "watch",
    ];

    /// <summary>Registers the services that build the document.</summary>
    public static IServiceCollection AddOpenApiDocument(this IServiceCollection services)
    {
        services.ConfigureHttpJsonOptions(options =>
        {
            options.SerializerOptions.TypeInfoResolverChain.Insert(0, ApiJsonContext.Default);
            options.SerializerOptions.NumberHandling = JsonNumberHandling.Strict;
        });
        services.AddOpenApi(Name, options =>
        {
            options.CreateSchemaReferenceId = ConvertedTypeTransformer.CreateReferenceId;
            options.AddSchemaTransformer(new ConvertedTypeTransformer());
            options.AddSchemaTransformer(new SchemaDescriptionTransformer());
            options.AddDocumentTransformer(
                async (document, context, ct) =>
                {
                    document.Info = new OpenApiInfo
                    {
                        Title = "Gantry control API",
                        Version = Name,
                        Description =
                            "Errors are application/problem+json with a stable code; docs/problem-codes.md explains each code.",
                    };

                    // The document is served at several addresses. Without a server, Swagger UI calls the one of its page.
                    document.Servers?.Clear();
                    document.AddComponent<IOpenApiSecurityScheme>(
                        TokenScheme,
                        new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer" }
                    );
                    document.AddComponent<IOpenApiHeader>(
                        ChangeProgress.Header,
                        new OpenApiHeader
                        {
                            Description =
                                "If work goes on after the response: the paths that return its ChangeProgress, separated by commas.",
                            Schema = new OpenApiSchema { Type = JsonSchemaType.String },
                        }
                    );
                    document.AddComponent<IOpenApiSchema>(
                        nameof(ChangeReview),
                        await context.GetOrCreateSchemaAsync(typeof(ChangeReview), cancellationToken: ct)
                    );
                    document.Security = [new() { [new OpenApiSecuritySchemeReference(TokenScheme, document)] = [] }];
                }
            );
            options.AddOperationTransformer(
                (operation, context, _) =>
                {
                    if (
                        context
                            .Description.ActionDescriptor.EndpointMetadata.OfType<RouteMetadata>()
                            .FirstOrDefault() is
                        { } metadata
                    )
                        Describe(
                            operation,
                            metadata,
                            context.Description.HttpMethod ?? "",
                            context.Description.RelativePath ?? ""
                        );
                    return Task.CompletedTask;
                }
            );
        });
        return services;
    }

    public static async Task<byte[]> WriteAsync(IServiceProvider services, CancellationToken ct)
    {
        using var scope = services.CreateScope();
        var document = await scope
            .ServiceProvider.GetRequiredKeyedService<IOpenApiDocumentProvider>(Name)
            .GetOpenApiDocumentAsync(ct);
        using var text = new MemoryStream();
        await document.SerializeAsJsonAsync(text, OpenApiSpecVersion.OpenApi3_1, ct);
        return text.ToArray();
    }

    private static void Describe(OpenApiOperation operation, RouteMetadata metadata, string method, string path)
    {
        operation.OperationId = FormatOperationId(method, path);
        if (metadata.Access == AccessLevel.Public)
            operation.Security = [];
        operation.Summary = metadata.Summary;
        operation.Description = $"Required access: {metadata.Access.ToString().ToLowerInvariant()}.";
        var segments = path.Split('/');
        operation.Tags = new HashSet<OpenApiTagReference> { new(segments.Length > 1 ? segments[1] : path) };
        operation.Parameters =
        [
            .. segments
                .Where(s => s.StartsWith('{'))
                .Select(s =>
                    CreateParameter(s.Trim('{', '}'), ParameterLocation.Path, "ID, unique ID prefix, or name.")
                ),
            .. metadata.Query.Select(q => CreateParameter(q.Name, ParameterLocation.Query, q.Meaning)),
            .. metadata.Headers.Select(h => CreateParameter(h.Name, ParameterLocation.Header, h.Meaning)),
        ];
        if (metadata.IsChange)
            DescribeProgressHeader(operation);
        if (metadata.CanWatch && operation.Responses?["200"] is OpenApiResponse { Content: { } content })
            content["text/event-stream"] = CreateWatchMediaType();
    }

    private static void DescribeProgressHeader(OpenApiOperation operation)
    {
        var successes = (operation.Responses ?? []).Where(response => response.Key.StartsWith('2'));
        foreach (var response in successes.Select(response => response.Value).OfType<OpenApiResponse>())
            response.Headers = new Dictionary<string, IOpenApiHeader>
            {
                [ChangeProgress.Header] = new OpenApiHeaderReference(ChangeProgress.Header),
            };
    }

    /// <returns>For example <c>getStacksByNameServices</c>.</returns>
    private static string FormatOperationId(string method, string path)
    {
        var words = path.Replace("{", "by/", StringComparison.Ordinal)
            .Split(['/', '-', '.', '}'], StringSplitOptions.RemoveEmptyEntries)
            .Where(word => word != Name);
        return method.ToLowerInvariant()
            + string.Concat(words.Select(word => $"{char.ToUpperInvariant(word[0])}{word[1..]}"));
    }

    private static OpenApiMediaType CreateWatchMediaType() =>
        new()
        {
            Schema = new OpenApiSchema
            {
                Type = JsonSchemaType.String,
                Description =
                    "With watch=true: an event 'list' with the current list (if there is one), then an event 'change' for each change, with "
                    + "type (put or removed), id, revision and item. To resume after an event, send its id as Last-Event-ID.",
            },
        };

    private static OpenApiParameter CreateParameter(string name, ParameterLocation location, string description) =>
        new()
        {
            Name = name,
            In = location,
            Description = description,
            Required = location == ParameterLocation.Path,

            Schema = new OpenApiSchema { Type = Flags.Contains(name) ? JsonSchemaType.Boolean : JsonSchemaType.String },
        };

    extension(RouteMetadata metadata)
    {
        /// <summary>The metadata that the OpenAPI generator reads from a route.</summary>
        public IEnumerable<object> GetOpenApiMetadata()
        {
            if (metadata.IsLink)
            {
                yield return new ExcludeFromDescriptionAttribute();
                yield break;
            }

            if (metadata.Request is { } request)
                yield return new AcceptsMetadata(["application/json"], request);
            yield return new ProducesResponseTypeMetadata(
                metadata.SuccessStatus,
                metadata.Response ?? typeof(void),
                [metadata.ContentType]
            );
            if (metadata.SuccessStatus == StatusCodes.Status201Created)
                yield return new ProducesResponseTypeMetadata(StatusCodes.Status204NoContent, typeof(void));
            if (metadata.Response == typeof(StackChangeResponse))
                yield return new ProducesResponseTypeMetadata(202, typeof(StackChangeResponse), ["application/json"]);
            foreach (var status in ProblemsOfAnyRoute.Concat(metadata.Problems).Order())
                yield return new ProducesResponseTypeMetadata(status, typeof(ApiProblem), ["application/problem+json"]);
        }
    }
}
