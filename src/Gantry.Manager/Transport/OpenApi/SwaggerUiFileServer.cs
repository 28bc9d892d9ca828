using System.IO.Compression;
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
        if (!Types.TryGetValue(file, out var type) || Open(http, file) is not { } content)
            throw ApiProblemFactory.CreateNotFound($"File '{file}' not found.");

        await using (content)
        {
            http.Response.ContentType = type;
            http.Response.ContentLength = content.CanSeek ? content.Length : null;
            http.Response.Headers["Content-Security-Policy"] =
                "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; frame-ancestors 'none'";
            if (!HttpMethods.IsHead(http.Request.Method))
                await content.CopyToAsync(http.Response.Body, http.RequestAborted);
        }
    }

    // The large files are compressed in the binary, and sent like that to all clients that can read it. Browsers say so
    // over HTTPS only.
    private static Stream? Open(HttpContext http, string file)
    {
        var resources = typeof(SwaggerUiFileServer).Assembly;
        if (resources.GetManifestResourceStream($"{Prefix}{file}.br") is not { } compressed)
            return resources.GetManifestResourceStream(Prefix + file);
        http.Response.Headers.Vary = "Accept-Encoding";
        if (!http.Request.Headers.AcceptEncoding.ToString().Contains("br", StringComparison.OrdinalIgnoreCase))
            return new BrotliStream(compressed, CompressionMode.Decompress);
        http.Response.Headers.ContentEncoding = "br";
        return compressed;
    }
}
