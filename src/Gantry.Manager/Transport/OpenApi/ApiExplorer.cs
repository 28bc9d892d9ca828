using Gantry.Http;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport.OpenApi;

/// <summary>
/// Serves the OpenAPI document and Swagger UI at the address of the API, so that the page can send requests. Neither has
/// anything of the cluster, so they need no login.
/// </summary>
internal sealed class ApiExplorer(IServiceProvider services)
{
    public const string DocumentPath = "/openapi/v1.json";
    public const string PagePath = "/swagger";

    // Building the document is expensive, and anybody may ask for it.
    private readonly Lazy<Task<byte[]>> _document = new(() =>
        OpenApiDocumentBuilder.WriteAsync(services, CancellationToken.None)
    );

    public static bool IsForDocument(HttpRequest request) => IsRead(request) && request.Path == DocumentPath;

    public static bool IsForPage(HttpRequest request) => IsRead(request) && request.Path.StartsWithSegments(PagePath);

    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (IsForDocument(http.Request))
            return SendDocumentAsync(http);

        // Users enter their token into the page.
        if (!IsForPage(http.Request) || !http.Request.IsHttps)
            return next(http);

        // The page has relative links to its files.
        if (http.Request.Path != PagePath)
            return SwaggerUiFileServer.SendAsync(http, http.Request.Path.Value![(PagePath.Length + 1)..]);
        http.Response.Redirect($"{PagePath}/");
        return Task.CompletedTask;
    }

    private static bool IsRead(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    private async Task SendDocumentAsync(HttpContext http)
    {
        var document = await _document.Value;
        http.Response.ContentType = "application/json";
        await PublicContent.SendAsync(http, document);
    }
}
