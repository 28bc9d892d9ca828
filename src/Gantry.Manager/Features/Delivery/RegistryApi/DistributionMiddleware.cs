using System.Text;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Transport;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>
/// Adapts requests below <c>/v2</c> to the control API: the password of <c>docker login</c> becomes the bearer token,
/// and errors get the format that registry clients show.
/// </summary>
internal static class DistributionMiddleware
{
    private const string BasicScheme = "Basic ";

    public static Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        http.Request.Path.StartsWithSegments(DistributionRoutes.Root) ? ServeAsync(http, next) : next(http);

    private static async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        http.Response.Headers["Docker-Distribution-API-Version"] = "registry/2.0";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        if (FindPassword($"{http.Request.Headers.Authorization}") is { } token)
            http.Request.Headers.Authorization = $"Bearer {token}";
        try
        {
            await next(http);
        }
        catch (RegistryException ex) when (!http.Response.HasStarted)
        {
            await WriteErrorAsync(http, ex.Status, ex.Code, ex.Message);
        }
        catch (ApiProblemException ex) when (ex.Problem.Status == 401 && !http.Response.HasStarted)
        {
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"gantry\"";
            await WriteErrorAsync(
                http,
                401,
                RegistryErrorCode.Unauthorized,
                "Log in with a valid token of 'gantry token create' as the password. Passwords of users are not accepted."
            );
        }
        catch (ApiProblemException ex) when (ex.Problem.Status < 500 && !http.Response.HasStarted)
        {
            await WriteErrorAsync(http, ex.Problem.Status, RegistryErrorCode.Denied, ex.Problem.Detail);
        }
    }

    // The token identifies its user, so any user name is accepted.
    private static string? FindPassword(string header)
    {
        if (!header.StartsWith(BasicScheme, StringComparison.OrdinalIgnoreCase))
            return null;
        var bytes = new byte[header.Length];
        return
            Convert.TryFromBase64String(header[BasicScheme.Length..], bytes, out var length)
            && Encoding.ASCII.GetString(bytes, 0, length).Split(':', 2) is [_, var password]
            ? password.Trim()
            : null;
    }

    private static Task WriteErrorAsync(HttpContext http, int status, string code, string message)
    {
        http.Response.StatusCode = status;
        return HttpMethods.IsHead(http.Request.Method)
            ? Task.CompletedTask
            : ApiRouteTable.WriteAsync(
                http,
                new RegistryErrorList([new RegistryError(code, message)]),
                DistributionJsonContext.Default.RegistryErrorList
            );
    }
}
