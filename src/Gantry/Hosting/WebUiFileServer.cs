using System.Security.Cryptography;
using System.Text;
using Gantry.Http;
using Gantry.Manager.Features.Delivery.RegistryApi;
using Gantry.Manager.Transport.OpenApi;
using Microsoft.AspNetCore.Http;

namespace Gantry.Hosting;

/// <summary>
/// Serves the web UI from compressed files embedded in the binary. Nothing is loaded from other sources.
/// </summary>
internal static class WebUiFileServer
{
    private const string Prefix = "page/";
    private const string CompressedSuffix = ".br";
    private const string Index = "index.html";

    /// <summary>
    /// Scripts run only from files of ours. Styles come from there too, or from those scripts, which know the nonce.
    /// </summary>
    private const string Policy =
        "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; img-src 'self' data:; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";

    /// <summary>Stands for the nonce in <c>index.html</c>.</summary>
    private const string NonceMark = "STYLE_NONCE";

    private static readonly Dictionary<string, string> Types = new(StringComparer.Ordinal)
    {
        [".css"] = "text/css; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".wasm"] = "application/wasm",
        [".svg"] = "image/svg+xml",
    };

    /// <summary>The ETag, which is the same for all files of a build.</summary>
    private static readonly string Tag = $"\"{typeof(WebUiFileServer).Module.ModuleVersionId:N}\"";

    /// <summary>
    /// Serves requests that are not for the API. Each page has its own URL, but all return the same file.
    /// </summary>
    public static Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var path = http.Request.Path.Value ?? "/";
        if (http.Connection.LocalIpAddress is null || http.Request.Method != HttpMethods.Get || IsForApi(http.Request))
            return next(http);
        if (path != $"/{Index}" && Open(path[1..]) is { } file)
            return SendAsync(http, path, file);

        // The names of nodes and services may have dots, as those of files do.
        var isPage =
            !Path.HasExtension(path)
            || $"{http.Request.Headers.Accept}".Contains("text/html", StringComparison.Ordinal);
        return isPage && Open(Index) is { } index ? SendPageAsync(http, index) : next(http);
    }

    private static bool IsForApi(HttpRequest request) =>
        request.Path.StartsWithSegments("/v1")
        || request.Path.StartsWithSegments(DistributionRoutes.Root)
        || ApiExplorer.IsForDocument(request)
        || ApiExplorer.IsForPage(request);

    private static Stream? Open(string name) =>
        typeof(WebUiFileServer).Assembly.GetManifestResourceStream($"{Prefix}{name}{CompressedSuffix}");

    private static IHeaderDictionary AddSecurityHeaders(HttpResponse response, string policy)
    {
        response.Headers.ContentSecurityPolicy = policy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "no-referrer";
        return response.Headers;
    }

    private static async Task SendPageAsync(HttpContext http, Stream index)
    {
        await using var opened = index;
        var nonce = RandomNumberGenerator.GetHexString(32);
        AddSecurityHeaders(http.Response, $"{Policy}; style-src 'self' 'nonce-{nonce}'").CacheControl = "no-cache";
        http.Response.ContentType = "text/html; charset=utf-8";
        var template = Encoding.UTF8.GetString(PublicContent.Decompress(Index, opened));
        var page = Encoding.UTF8.GetBytes(template.Replace(NonceMark, nonce, StringComparison.Ordinal));
        ConnectionBudget.Charge(http, page.Length);
        await PublicContent.SendAsync(http, page);
    }

    private static async Task SendAsync(HttpContext http, string path, Stream file)
    {
        await using var opened = file;
        var headers = AddSecurityHeaders(http.Response, Policy);
        headers.ETag = Tag;

        // Names like dotnet.native.rw4kynp763.wasm change with the content.
        headers.CacheControl =
            path.StartsWith("/_framework/", StringComparison.Ordinal) && path.Count(c => c == '.') > 2
                ? "max-age=31536000, immutable"
                : "no-cache";
        if (http.Request.Headers.IfNoneMatch == Tag)
        {
            http.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        http.Response.ContentType = Types.GetValueOrDefault(Path.GetExtension(path), "application/octet-stream");
        await PublicContent.SendCompressedAsync(http, path, opened);
    }
}
