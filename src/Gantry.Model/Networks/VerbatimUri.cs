using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace Gantry.Model.Networks;

/// <summary>
/// Builds the URL of a request whose target must arrive as it was written, because a signature covers it or an
/// application tells its spellings apart. <see cref="Uri"/> then checks nothing, and the HTTP client relies on visible
/// ASCII. No other code may turn those checks off.
/// </summary>
public static partial class VerbatimUri
{
    /// <summary>Visible ASCII, except the start of a fragment. Browsers send all of these in a query.</summary>
    private static readonly SearchValues<char> QueryCharacters = CreateVisibleAscii(except: "#");

    /// <summary>Some servers take a backslash for the end of a segment.</summary>
    private static readonly SearchValues<char> PathCharacters = CreateVisibleAscii(except: @"#?\");

    /// <param name="origin">The scheme, host and port, without a slash at the end. It must not come from a client.</param>
    /// <param name="target">The path and the query. What a request line cannot hold is percent-encoded as UTF-8.</param>
    public static Uri Create(string origin, string target)
    {
        var escaped = EscapeTarget(target, Encoding.UTF8);
#pragma warning disable RS0030 // The target has just been escaped.
        var options = new UriCreationOptions
        {
            DangerousDisablePathAndQueryCanonicalization = !OperatingSystem.IsBrowser(),
        };
#pragma warning restore RS0030
        return new Uri(escaped.StartsWith('/') ? origin + escaped : $"{origin}/{escaped}", options);
    }

    /// <summary>Percent-encodes what a request line cannot hold. Existing escapes stay, so it is safe to repeat.</summary>
    /// <param name="encoding">Turns a character into the bytes that it stands for.</param>
    public static string EscapeTarget(string target, Encoding encoding)
    {
        var mark = target.IndexOf('?', StringComparison.Ordinal);
        if (mark < 0)
            return EscapePath(target, encoding);
        return EscapePath(target[..mark], encoding) + Escape(target[mark..], QueryCharacters, encoding);
    }

    /// <summary>Like <see cref="EscapeTarget"/>, for a path in which a question mark begins no query.</summary>
    public static string EscapePath(string path, Encoding encoding) =>
        Escape(path.Contains('%') ? StrayPercent().Replace(path, "%25") : path, PathCharacters, encoding);

    // Servers refuse a percent sign that begins no escape, but only in the path.
    [GeneratedRegex("%(?![0-9A-Fa-f]{2})")]
    private static partial Regex StrayPercent();

    private static string Escape(string text, SearchValues<char> allowed, Encoding encoding)
    {
        if (!text.AsSpan().ContainsAnyExcept(allowed))
            return text;
        var escaped = new StringBuilder();
        foreach (var value in encoding.GetBytes(text))
        {
            if (allowed.Contains((char)value))
                escaped.Append((char)value);
            else
                escaped.Append('%').Append(Convert.ToHexString([value]));
        }

        return escaped.ToString();
    }

    private static SearchValues<char> CreateVisibleAscii(string except) =>
        SearchValues.Create([.. Enumerable.Range('!', '~' - ' ').Select(code => (char)code).Except(except)]);
}
