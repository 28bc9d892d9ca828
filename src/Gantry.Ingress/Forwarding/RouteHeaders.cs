using System.Text;
using Gantry.Http;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;

namespace Gantry.Ingress.Forwarding;

/// <summary>The headers that the ingress adds to requests and responses, or removes from them.</summary>
internal static class RouteHeaders
{
    public const string ForwardedPrefix = "X-Forwarded-";

    /// <summary>
    /// Maps each byte to one character and back, so that headers pass unchanged in whatever encoding they are.
    /// </summary>
    public static Encoding Encoding => Encoding.Latin1;

    /// <summary>
    /// Sets the forwarding headers. Values sent by the client are dropped, because they can be forged.
    /// </summary>
    public static void SetForwarded(HttpContext http, ServiceRoute route)
    {
        var headers = http.Request.Headers;
        List<string>? dropped = null;
        foreach (var (name, _) in headers)
        {
            if (IsForwardingHeader(name.Replace('_', '-')))
                (dropped ??= []).Add(name);
        }

        dropped?.ForEach(name => headers.Remove(name));
        headers["X-Real-IP"] = headers[$"{ForwardedPrefix}For"] = $"{ClientAddress.FromContext(http)}";
        headers[$"{ForwardedPrefix}Host"] = headers.Host;
        headers[$"{ForwardedPrefix}Proto"] = http.Request.Scheme;
        if (route.Rule.StripsPrefix && route.Prefix.Length > 0)
            headers[$"{ForwardedPrefix}Prefix"] = ToWireText(route.Prefix);
    }

    /// <summary>Sets the response headers of a route, and allows the request's origin if the route lists it.</summary>
    public static void ApplyToResponse(HttpContext http, IngressRoute rule)
    {
        var headers = http.Response.Headers;
        foreach (var (name, value) in rule.ResponseHeaders)
            headers[name] = value.Length > 0 ? ToWireText(value) : null;
        if (rule.CorsOrigins.Count == 0)
            return;
        headers.AccessControlAllowOrigin = rule.CorsOrigins.FirstOrDefault(origin =>
            origin == "*" || origin == http.Request.Headers.Origin
        );
        headers.Append("Vary", "Origin");
    }

    /// <summary>Returns the characters that stand for the UTF-8 bytes of a text from the compose file.</summary>
    public static string ToWireText(string text) =>
        Ascii.IsValid(text) ? text : Encoding.GetString(Encoding.UTF8.GetBytes(text));

    private static bool IsForwardingHeader(string name) =>
        name.StartsWith(ForwardedPrefix, StringComparison.OrdinalIgnoreCase)
        || name.Equals("Forwarded", StringComparison.OrdinalIgnoreCase)
        || name.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase);
}
