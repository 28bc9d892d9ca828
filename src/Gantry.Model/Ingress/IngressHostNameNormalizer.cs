using System.Text.RegularExpressions;

namespace Gantry.Model.Ingress;

/// <summary>Normalizes and validates route host names. As in DNS, case and a trailing dot are ignored.</summary>
public static partial class IngressHostNameNormalizer
{
    /// <summary>Reserved for other uses than the internet, or common in private networks. source: RFC 6761; RFC 6762, appendix G</summary>
    private static readonly string[] PrivateDomains =
    [
        "alt",
        "arpa",
        "corp",
        "example",
        "home",
        "internal",
        "intranet",
        "invalid",
        "lan",
        "local",
        "localdomain",
        "localhost",
        "onion",
        "private",
        "test",
    ];

    /// <summary>Whether it is one name of the internet: no wildcard, no address, and in no private domain.</summary>
    public static bool IsPublic(string host) =>
        !IsWildcard(host)
        && host.Split('.') is [_, .., var domain]
        && domain.Any(char.IsAsciiLetter)
        && !PrivateDomains.Contains(domain);

    private const int MaxNameLength = 253;

    public static string Normalize(string host)
    {
        var name = host.EndsWith('.') ? host[..^1] : host;
        return name.AsSpan().ContainsAnyInRange('A', 'Z') ? name.ToLowerInvariant() : name;
    }

    public static bool IsWildcard(string host) => host.StartsWith("*.", StringComparison.Ordinal);

    /// <param name="host">A normalized host name, IPv4 address or wildcard such as <c>*.example.com</c>.</param>
    public static bool IsValid(string host) => host.Length <= MaxNameLength && SyntaxRegex().IsMatch(host);

    [GeneratedRegex(@"\A(\*\.)?[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?)*\z")]
    private static partial Regex SyntaxRegex();
}
