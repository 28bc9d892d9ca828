using Gantry.Http;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport.OpenApi;

/// <summary>
/// Serves Swagger UI from the binary, so that it works without internet access. Its licence is stored beside it.
/// </summary>
internal static class SwaggerUiFileServer
{
    private const string Prefix = "swagger/";

    private static readonly Dictionary<string, string> Types = new()
    {
        ["index.html"] = "text/html; charset=utf-8",
        ["start.js"] = "text/javascript; charset=utf-8",
        ["swagger-ui-bundle.js"] = "text/javascript; charset=utf-8",
        ["swagger-ui.css"] = "text/css; charset=utf-8",
        ["LICENSE"] = "text/plain; charset=utf-8",
        ["NOTICE"] = "text/plain; charset=utf-8",
    };

    public static async Task SendAsync(HttpContext http, string name)
    {
        var file = name.Length == 0 ? "index.html" : name;
        if (!Types.TryGetValue(file, out var type))
            throw ApiProblemFactory.CreateNotFound($"File '{file}' not found.");

        http.Response.ContentType = type;
        http.Response.Headers.ContentSecurityPolicy =
            "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; frame-ancestors 'none'";

        // The large files are compressed in the binary.
        var resources = typeof(SwaggerUiFileServer).Assembly;
        await using var compressed = resources.GetManifestResourceStream($"{Prefix}{file}.br");
        await using var plain = resources.GetManifestResourceStream(Prefix + file);
        await (
            compressed is null
                ? PublicContent.SendAsync(http, plain!)
                : PublicContent.SendCompressedAsync(http, Prefix + file, compressed)
        );
    }
}
