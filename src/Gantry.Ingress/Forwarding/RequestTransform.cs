using System.Buffers;
using System.Text.RegularExpressions;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// What a task gets to see of a request, and a client of the answer. Tasks see the client's own <c>Host</c>, and where the request
/// came from. Clients could claim anything there, so that what they sent is dropped.
/// </summary>
/// <param name="late">Cancelled when the task has not begun its answer in time; null: it may take as long as it wants.</param>
internal sealed class RequestTransform(ServiceRoute route, Destination destination, CancellationTokenSource? late) : HttpTransformer
{
    private const string Forwarded = "Forwarded";
    private const string Prefix = "X-Forwarded-";
    private const string RealAddress = "X-Real-IP";

    /// <summary>Patterns come from those who deploy, paths from anybody.</summary>
    private static readonly TimeSpan MatchesWithin = TimeSpan.FromMilliseconds(100);

    /// <summary>RFC 3986, 3.3. Others, such as a backslash, would be read in another way later.</summary>
    private static readonly SearchValues<char> PathCharacters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~%!$&'()*+,;=:@/");

    /// <summary>The cookie by which a client stays with a task: of each service its own, since several may share a host.</summary>
    public static string CookieOf(Upstream upstream) => $"gantry_{upstream.Service}";

    public override async ValueTask TransformRequestAsync(HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        var request = httpContext.Request;
        if (AsWritten(httpContext) is { } path)
            proxyRequest.RequestUri = new Uri($"{destinationPrefix.TrimEnd('/')}{path}{request.QueryString}");
        else if (route.Rule.StripsPrefix || route.Rule.Replace is not null)
            proxyRequest.RequestUri = RequestUtilities.MakeDestinationAddress(destinationPrefix, PathOf(request.Path), request.QueryString);

        var headers = proxyRequest.Headers;
        foreach (var (name, _) in request.Headers)
        {
            if (name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) || name.Equals(Forwarded, StringComparison.OrdinalIgnoreCase))
                headers.Remove(name);
        }

        var (host, client) = (request.Host.Value ?? "", $"{ClientAddress.Of(httpContext)}");
        headers.Host = host;
        headers.Remove(RealAddress);
        headers.TryAddWithoutValidation(RealAddress, client);
        headers.TryAddWithoutValidation($"{Prefix}For", client);
        headers.TryAddWithoutValidation($"{Prefix}Host", host);
        headers.TryAddWithoutValidation($"{Prefix}Proto", request.Scheme);
        if (route.Rule.StripsPrefix && route.Prefix.Length > 0)
            headers.TryAddWithoutValidation($"{Prefix}Prefix", route.Prefix);
        foreach (var (name, value) in route.Rule.RequestHeaders)
        {
            headers.Remove(name);
            if (value.Length > 0)
                headers.TryAddWithoutValidation(name, value);
        }
    }

    public override async ValueTask<bool> TransformResponseAsync(HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        late?.CancelAfter(Timeout.InfiniteTimeSpan);
        var isCopied = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        foreach (var (name, value) in route.Rule.ResponseHeaders)
        {
            if (value.Length > 0)
                httpContext.Response.Headers[name] = value;
            else
                httpContext.Response.Headers.Remove(name);
        }

        if (route.Rule.IsSticky && httpContext.Request.Cookies[CookieOf(route.Upstream)] != destination.Id)
            httpContext.Response.Cookies.Append(CookieOf(route.Upstream), destination.Id, new CookieOptions { HttpOnly = true, SameSite = SameSiteMode.Lax, Secure = httpContext.Request.IsHttps });
        return isCopied;
    }

    /// <summary>
    /// The path as the client encoded it. The server decodes everything but <c>%2F</c>, and encoding that again would make it <c>%252F</c>.
    /// </summary>
    /// <returns>Null if it has nothing encoded, or leads elsewhere than the path that the route was chosen by.</returns>
    private string? AsWritten(HttpContext http)
    {
        var target = http.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        if (!target.Contains('%', StringComparison.Ordinal) || route.Rule.Replace is not null)
            return null;
        var path = target.Split('?')[0];
        var isSame = !path.AsSpan().ContainsAnyExcept(PathCharacters) && path.StartsWith($"{route.Prefix}/", StringComparison.Ordinal)
            && Uri.UnescapeDataString(path) == Uri.UnescapeDataString(http.Request.Path.Value ?? "");
        return !isSame ? null : route.Rule.StripsPrefix ? path[route.Prefix.Length..] : path;
    }

    private PathString PathOf(PathString path)
    {
        var text = path.Value ?? "/";
        if (route.Rule.StripsPrefix)
            text = text[route.Prefix.Length..];
        if (route.Rule.Replace is { } replace)
            text = Replaced(text.Length == 0 ? "/" : text, replace);
        return text.StartsWith('/') ? text : $"/{text}";
    }

    private static string Replaced(string path, PathRewriteRule replace)
    {
        try
        {
            return Regex.Replace(path, replace.Pattern, replace.With, RegexOptions.None, MatchesWithin);
        }
        catch (RegexMatchTimeoutException)
        {
            return path;
        }
    }
}
