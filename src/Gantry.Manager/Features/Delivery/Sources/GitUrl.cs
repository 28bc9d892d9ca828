using System.Globalization;
using System.Text.RegularExpressions;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// The address of a repository. The syntax is stricter than git's, so that both agree on the host, and no part can be
/// taken for an option.
/// </summary>
/// <param name="Scheme"><c>https</c>, <c>ssh</c>, or <c>http</c> for a loopback address.</param>
/// <param name="User">Without percent-encoding.</param>
/// <param name="Host">In lower case. An IPv6 address has its brackets.</param>
internal sealed partial record GitUrl(string Text, string Scheme, string? User, string Host, int? Port, string Path)
{
    public bool IsSsh => Scheme == "ssh";

    public bool IsLoopback => Uri.TryCreate($"http://{Host}", UriKind.Absolute, out var uri) && uri.IsLoopback;

    /// <summary><c>HOST</c> or <c>HOST:PORT</c>, as in an allow rule.</summary>
    public string Authority => Port is null ? Host : $"{Host}:{Port}";

    /// <returns>Null if the text is not such an address.</returns>
    public static GitUrl? TryParse(string text)
    {
        var match = text.Contains("://", StringComparison.Ordinal) ? UrlRegex().Match(text) : ScpRegex().Match(text);
        if (!match.Success)
            return null;
        var url = new GitUrl(
            text,
            Find("scheme") ?? "ssh",
            Find("user") is { } user ? Uri.UnescapeDataString(user) : null,
            Find("host")!.ToLowerInvariant(),
            Find("port") is { } port ? int.Parse(port, CultureInfo.InvariantCulture) : null,
            Find("path")!
        );
        if (url is { Scheme: "http", IsLoopback: false })
            return null;

        // git decodes an SSH URL before it looks for the host. In Basic authentication, a colon begins the password.
        var isEncoded = url.User != Find("user");
        return isEncoded && (url.IsSsh || url.User!.Any(c => c == ':' || char.IsControl(c))) ? null : url;

        string? Find(string group) => match.Groups[group] is { Success: true } found ? found.Value : null;
    }

    /// <summary>Parses the URL of a submodule, which may be relative to this one.</summary>
    public GitUrl? TryResolve(string text)
    {
        if (!text.StartsWith("./", StringComparison.Ordinal) && !text.StartsWith("../", StringComparison.Ordinal))
            return TryParse(text);
        var parts = Path.TrimEnd('/').Split('/').ToList();
        foreach (var part in text.Split('/').Where(part => part != "."))
        {
            if (part != "..")
                parts.Add(part);
            else if (parts is not ([] or [""]))
                parts.RemoveAt(parts.Count - 1);
        }

        return TryParse(Text[..^Path.Length] + string.Join('/', parts));
    }

    /// <summary>Returns the address with <c>.git</c> at its end; null if it has that already.</summary>
    public string? FindTextWithSuffix() =>
        Path.TrimEnd('/').EndsWith(".git", StringComparison.Ordinal) ? null : $"{Text.TrimEnd('/')}.git";

    public override string ToString() => Text;

    private const string UserPattern = "(?<user>[A-Za-z0-9_]([A-Za-z0-9._~+-]|%[0-9A-Fa-f]{2})*)@";
    private const string HostPattern = @"(?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:]+\])";

    [GeneratedRegex(
        $@"\A(?<scheme>https?|ssh)://({UserPattern})?{HostPattern}(:(?<port>[0-9]{{1,5}}))?(?<path>/[A-Za-z0-9._~/%+-]+)\z"
    )]
    private static partial Regex UrlRegex();

    [GeneratedRegex($@"\A{UserPattern}{HostPattern}:(?<path>[A-Za-z0-9_~/][A-Za-z0-9._~/+-]*)\z")]
    private static partial Regex ScpRegex();
}
