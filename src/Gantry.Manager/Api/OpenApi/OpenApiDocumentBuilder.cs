using System.IO.Compression;
using System.Net;
using System.Text.RegularExpressions;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace Gantry.Manager.Api.OpenApi;

/// <summary>Builds the OpenAPI document of the control API from the rule of each route.</summary>
internal static class OpenApiDocumentBuilder
{
    private const string Name = "v1";

    private static readonly int[] ProblemsOfAnyRoute = [400, 401, 403, 421, 500];

    /// <summary>Registers the services that the control API needs before the application is built.</summary>
    public static IServiceCollection AddControlApi(this IServiceCollection services)
    {
        // A proxy in front may not take a bare line feed for the end of a header. Kestrel has no other way to refuse it.
        AppContext.SetSwitch("Microsoft.AspNetCore.Server.Kestrel.DisableHttp1LineFeedTerminators", true);
        services.AddSingleton(static _ => new WriteConcurrencyLimiter());
        services.ConfigureHttpJsonOptions(options => options.SerializerOptions.TypeInfoResolverChain.Insert(0, ApiJsonContext.Default));
        services.AddOpenApi(Name, options =>
        {
            options.AddSchemaTransformer(new SchemaDescriptionTransformer());
            options.AddDocumentTransformer((document, _, _) =>
            {
                document.Info = new OpenApiInfo { Title = "Gantry control API", Version = Name, Description = "Errors are application/problem+json with a stable code; docs/problem-codes.md explains each code." };

                // The document is served on a different port than the API: the URL in it would be wrong.
                document.Servers?.Clear();
                return Task.CompletedTask;
            });
            options.AddOperationTransformer((operation, context, _) =>
            {
                if (context.Description.ActionDescriptor.EndpointMetadata.OfType<RouteMetadata>().FirstOrDefault() is { } rule)
                    Describe(operation, rule, context.Description.RelativePath ?? "");
                return Task.CompletedTask;
            });
        });
        return services;
    }

    public static async Task<byte[]> WriteAsync(IServiceProvider services, CancellationToken ct)
    {
        using var scope = services.CreateScope();
        var document = await scope.ServiceProvider.GetRequiredKeyedService<IOpenApiDocumentProvider>(Name).GetOpenApiDocumentAsync(ct);
        using var text = new MemoryStream();
        await document.SerializeAsJsonAsync(text, OpenApiSpecVersion.OpenApi3_1, ct);
        return text.ToArray();
    }

    private static void Describe(OpenApiOperation operation, RouteMetadata rule, string path)
    {
        operation.Summary = rule.Summary;
        operation.Description = $"Required access: {rule.Access.ToString().ToLowerInvariant()}.";
        var segments = path.Split('/');
        operation.Tags = new HashSet<OpenApiTagReference> { new(segments.Length > 1 ? segments[1] : path) };
        operation.Parameters =
        [
            .. segments.Where(s => s.StartsWith('{')).Select(s => Parameter(s.Trim('{', '}'), ParameterLocation.Path, "ID, unique ID prefix, or name.")),
            .. rule.Query.Select(q => Parameter(q.Name, ParameterLocation.Query, q.Meaning)),
            .. rule.Headers.Select(h => Parameter(h.Name, ParameterLocation.Header, h.Meaning)),
        ];
        if (rule.CanWatch && operation.Responses?["200"] is OpenApiResponse { Content: { } content })
            content["text/event-stream"] = Watched();
    }

    private static OpenApiMediaType Watched() => new()
    {
        Schema = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Description = "With watch=true: an event 'list' with the current list (if there is one), then an event 'change' for each change, with "
                + "type (put or removed), id, revision and item. To resume after an event, send its id as Last-Event-ID.",
        },
    };

    private static OpenApiParameter Parameter(string name, ParameterLocation location, string meaning) => new()
    {
        Name = name,
        In = location,
        Description = meaning,
        Required = location == ParameterLocation.Path,
        Schema = new OpenApiSchema { Type = JsonSchemaType.String },
    };

    extension(RouteMetadata rule)
    {
        /// <summary>The metadata that the OpenAPI generator reads from a route.</summary>
        public IEnumerable<object> Described()
        {
            if (rule.IsLink)
            {
                yield return new ExcludeFromDescriptionAttribute();
                yield break;
            }

            if (rule.Request is { } request)
                yield return new AcceptsMetadata(["application/json"], request);
            yield return new ProducesResponseTypeMetadata(200, rule.Response ?? typeof(void), [rule.ContentType]);
            if (rule.Response == typeof(StackChangeResponse))
                yield return new ProducesResponseTypeMetadata(202, typeof(StackChangeResponse), ["application/json"]);
            foreach (var status in ProblemsOfAnyRoute.Concat(rule.Problems).Order())
                yield return new ProducesResponseTypeMetadata(status, typeof(ApiProblem), ["application/problem+json"]);
        }
    }
}

/// <summary>Describes the types of the API by their documentation comments.</summary>
/// <remarks>
/// The package has a source generator for this. It compiled the comments of both assemblies into the binary, those of internal types
/// too, as code with a text of two bytes a letter each: see findings/openapi-embeds-internal-docs.sh.
/// </remarks>
internal sealed partial class SchemaDescriptionTransformer : IOpenApiSchemaTransformer
{
    private const string Resource = "openapi/comments.xml.gz";

    private readonly Lazy<Dictionary<string, string>> _summaries = new(Read);

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        schema.Description ??= Of("T:", context.JsonTypeInfo.Type);
        if (context.JsonPropertyInfo is not { } property || Of("P:", property.DeclaringType, $".{property.Name}") is not { } summary)
            return Task.CompletedTask;

        // A schema with an id is shared by all that refer to it, and only the reference speaks of this property.
        if (schema.Metadata is { } metadata && metadata.TryGetValue("x-schema-id", out var id) && id is string { Length: > 0 })
            metadata["x-ref-description"] = summary;
        else
            schema.Description = summary;
        return Task.CompletedTask;
    }

    // The compiler names ListResponse`1[[…]] without its arguments, and nested types with a dot.
    private string? Of(string kind, Type type, string member = "") =>
        _summaries.Value.GetValueOrDefault($"{kind}{type.FullName?.Split('[')[0].Replace('+', '.')}{member}");

    // Names in JSON begin with a small letter.
    private static Dictionary<string, string> Read()
    {
        using var packed = new GZipStream(typeof(SchemaDescriptionTransformer).Assembly.GetManifestResourceStream(Resource)!, CompressionMode.Decompress);
        using var file = new StreamReader(packed);
        return Summary().Matches(file.ReadToEnd()).ToDictionary(m => m.Groups["member"].Value, m => Plain(m.Groups["text"].Value), StringComparer.OrdinalIgnoreCase);
    }

    private static string Plain(string xml)
    {
        var text = Reference().Replace(xml, m => m.Groups["name"].Value);
        text = text.Replace("<c>", "`", StringComparison.Ordinal).Replace("</c>", "`", StringComparison.Ordinal);
        return WebUtility.HtmlDecode(Space().Replace(Tag().Replace(text, ""), " ")).Trim();
    }

    [GeneratedRegex("""<member name="(?<member>[TP]:[^"]+)">\s*<summary>(?<text>.*?)</summary>""", RegexOptions.Singleline)]
    private static partial Regex Summary();

    /// <summary>The last part of the name that it refers to, without parameters.</summary>
    [GeneratedRegex("""<(?:see|paramref) \w+="(?:[^"(]*[.:])?(?<name>[^".:(]+)(?:\([^"]*)?"\s*/>""")]
    private static partial Regex Reference();

    [GeneratedRegex("<[^>]+>")]
    private static partial Regex Tag();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Space();
}
