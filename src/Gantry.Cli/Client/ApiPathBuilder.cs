using System.Text;

namespace Gantry.Cli.Client;

/// <summary>Builds paths of the control API and escapes all user input in them.</summary>
internal static class ApiPathBuilder
{
    private const string Root = "/v1";

    /// <summary>Builds <c>/v1/first/second…</c>.</summary>
    public static string Build(params ReadOnlySpan<string> segments)
    {
        var path = new StringBuilder(Root);
        foreach (var segment in segments)
        {
            // Segments of dots would be normalized on the way and change the path.
            var isDots = segment is "." or "..";
            path.Append('/').Append(isDots ? segment.Replace(".", "%2E") : Escape(segment));
        }

        return path.ToString();
    }

    /// <summary>Adds query parameters; those with a null value are omitted.</summary>
    public static string With(string path, params ReadOnlySpan<(string Name, string? Value)> query)
    {
        var text = new StringBuilder(path);
        var separator = '?';
        foreach (var (name, value) in query)
        {
            if (value is null)
                continue;
            text.Append(separator).Append(name).Append('=').Append(Uri.EscapeDataString(value));
            separator = '&';
        }

        return text.ToString();
    }

    // Most segments need no escaping, and initializing the runtime's escaping takes longer than a short command's call.
    private static string Escape(string segment)
    {
        foreach (var c in segment)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('-' or '_' or '.'))
                return Uri.EscapeDataString(segment);
        }

        return segment;
    }

    public static string? FormatFlag(bool value) => value ? "true" : null;
}
