using System.Text;
using System.Text.RegularExpressions;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Ingress.Routing;

/// <summary>
/// The path and query of a request as the client wrote them, in visible ASCII. <see cref="HttpRequest.Path"/> is
/// decoded, which cannot be undone.
/// </summary>
/// <param name="Query">The query including its question mark, or an empty string.</param>
internal readonly record struct RequestTarget(string Path, string Query)
{
    /// <summary>Patterns come from deployers, but paths are untrusted input.</summary>
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether servers may disagree about which resource the path names.</summary>
    public bool IsAmbiguous =>
        Path.AsSpan().ContainsAny("%;")
        || Path.Contains("//", StringComparison.Ordinal)
        || Path.Contains("/.", StringComparison.Ordinal);

    public static RequestTarget FromRequest(HttpContext http)
    {
        // The listeners decode each byte as one character.
        var raw = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var target = VerbatimUri.EscapeTarget(raw, Encoding.Latin1);
        var end = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? mark : target.Length;
        var path = target[..end];

        // The absolute form (RFC 9112, 3.2.2).
        if (!path.StartsWith('/'))
            path = $"/{path.Split('/', 4).ElementAtOrDefault(3)}";
        return new RequestTarget(path, target[end..]);
    }

    /// <summary>Returns the decoded path as a strict server reads it, and as the more lenient ones do.</summary>
    public string[] GetInterpretations()
    {
        var decoded = Uri.UnescapeDataString(Path);
        var segments = decoded
            .Split(['/', '\\'])
            .Select(segment => segment.Split(';')[0])
            .Where(segment => segment.Length > 0);
        var merged = $"/{string.Join('/', segments)}";
        return [decoded, RemoveDotSegments(decoded), merged, RemoveDotSegments(merged)];
    }

    /// <summary>Returns the target that the tasks of a route get.</summary>
    public RequestTarget Rewrite(ServiceRoute route)
    {
        // The route was chosen without dot segments, and the path must stay below its prefix.
        var path =
            IsAmbiguous && (route.Prefix.Length > 0 || route.Rule.Replace is not null) ? RemoveDotSegments(Path) : Path;
        if (route.Rule.StripsPrefix)
            path = EnsureRooted(RemovePrefix(path, route.Prefix));
        if (route.Rule.Replace is { } rule)
            path = EnsureRooted(Replace(path, rule));
        return this with { Path = VerbatimUri.EscapePath(path, Encoding.UTF8) };
    }

    public override string ToString() => Path + Query;

    private static string EnsureRooted(string path) => path.StartsWith('/') ? path : $"/{path}";

    // Any byte of the prefix may be encoded. Kestrel leaves an encoded slash as it is.
    private static string RemovePrefix(string path, string prefix)
    {
        var index = 0;
        for (var left = Encoding.UTF8.GetByteCount(prefix); left > 0 && index < path.Length; left--)
            index +=
                Uri.IsHexEncoding(path, index)
                && !path.AsSpan(index).StartsWith("%2F", StringComparison.OrdinalIgnoreCase)
                    ? 3
                    : 1;
        return path[index..];
    }

    /// <summary>Applies a rule, also to the decoded path: a pattern such as <c>^/café</c> matches only that.</summary>
    public static string Replace(string path, PathRewriteRule rule)
    {
        try
        {
            return TryReplace(path)
                ?? (path.Contains('%', StringComparison.Ordinal) ? TryReplace(Decode()) : null)
                ?? path;
        }
        catch (RegexMatchTimeoutException)
        {
            return path;
        }

        string Decode() =>
            string.Join("%25", path.Split("%25").Select(part => PathString.FromUriComponent($"/{part}").Value![1..]));

        string? TryReplace(string text) =>
            Regex.IsMatch(text, rule.Pattern, RegexOptions.None, MatchTimeout)
                ? Regex.Replace(text, rule.Pattern, rule.With, RegexOptions.None, MatchTimeout)
                : null;
    }

    // RFC 3986, 5.2.4. The other segments keep their encoding.
    private static string RemoveDotSegments(string path)
    {
        var (retained, isDotSegment) = (new Stack<string>(), false);
        foreach (var segment in path.Split('/').Skip(1))
        {
            var name = segment.Replace("%2E", ".", StringComparison.OrdinalIgnoreCase);
            isDotSegment = name is "." or "..";
            if (!isDotSegment)
                retained.Push(segment);
            else if (name is "..")
                retained.TryPop(out _);
        }

        if (isDotSegment)
            retained.Push("");
        return $"/{string.Join('/', retained.Reverse())}";
    }
}
