using System.IO.Compression;
using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Gantry.Manager.Transport.OpenApi;

/// <summary>Describes the types of the API by their documentation comments.</summary>
/// <remarks>
/// The package has a source generator for this. It compiled the comments of both assemblies into the binary, those of
/// internal types too, as code with a text of two bytes a letter each: see findings/openapi-embeds-internal-docs.sh.
/// </remarks>
internal sealed partial class SchemaDescriptionTransformer : IOpenApiSchemaTransformer
{
    private const string Resource = "openapi/comments.xml.gz";

    private readonly Lazy<Dictionary<string, string>> _summaries = new(Read);

    public Task TransformAsync(
        OpenApiSchema schema,
        OpenApiSchemaTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        schema.Description ??= FindDescription("T:", context.JsonTypeInfo.Type);
        if (
            context.JsonPropertyInfo is not { } property
            || FindDescription("P:", property.DeclaringType, $".{property.Name}") is not { } summary
        )
            return Task.CompletedTask;

        // A schema with an id is shared by all that refer to it, and only the reference speaks of this property.
        if (
            schema.Metadata is { } metadata
            && metadata.TryGetValue("x-schema-id", out var id)
            && id is string { Length: > 0 }
        )
            metadata["x-ref-description"] = summary;
        else
            schema.Description = summary;
        return Task.CompletedTask;
    }

    // The compiler names ListResponse`1[[…]] without its arguments, and nested types with a dot.
    private string? FindDescription(string kind, Type type, string member = "") =>
        _summaries.Value.GetValueOrDefault($"{kind}{type.FullName?.Split('[')[0].Replace('+', '.')}{member}");

    // Names in JSON begin with a lowercase letter.
    private static Dictionary<string, string> Read()
    {
        using var packed = new GZipStream(
            typeof(SchemaDescriptionTransformer).Assembly.GetManifestResourceStream(Resource)!,
            CompressionMode.Decompress
        );
        using var file = new StreamReader(packed);
        return SummaryRegex()
            .Matches(file.ReadToEnd())
            .ToDictionary(
                m => m.Groups["member"].Value,
                m => ToPlainText(m.Groups["text"].Value),
                StringComparer.OrdinalIgnoreCase
            );
    }

    private static string ToPlainText(string xml)
    {
        var text = ReferenceRegex().Replace(xml, m => m.Groups["name"].Value);
        text = text.Replace("<c>", "`", StringComparison.Ordinal).Replace("</c>", "`", StringComparison.Ordinal);
        return WebUtility.HtmlDecode(SpaceRegex().Replace(TagRegex().Replace(text, ""), " ")).Trim();
    }

    [GeneratedRegex(
        """<member name="(?<member>[TP]:[^"]+)">\s*<summary>(?<text>.*?)</summary>""",
        RegexOptions.Singleline
    )]
    private static partial Regex SummaryRegex();

    /// <summary>The last part of the name that it refers to, without parameters.</summary>
    [GeneratedRegex("""<(?:see|paramref) \w+="(?:[^"(]*[.:])?(?<name>[^".:(]+)(?:\([^"]*)?"\s*/>""")]
    private static partial Regex ReferenceRegex();

    [GeneratedRegex("<[^>]+>")]
    private static partial Regex TagRegex();

    [GeneratedRegex(@"\s+")]
    private static partial Regex SpaceRegex();
}
