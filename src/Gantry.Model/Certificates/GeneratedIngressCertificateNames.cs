using Gantry.Model.Ingress;

namespace Gantry.Model.Certificates;

/// <summary>The names of certificates that the cluster makes itself, and which one a route shows.</summary>
public static class GeneratedIngressCertificateNames
{
    public const string Authority = "internal-ca";

    public static string GetAcmeName(string host) => $"auto:{host}";

    /// <summary>Returns the names of the certificates that an ACME server issues for the hosts of a route.</summary>
    public static IEnumerable<string> GetAcmeNames(IngressRoute route) =>
        route.Tls == IngressTlsKeywords.Auto ? route.Hosts.Select(GetAcmeName) : [];

    public static string GetInternalName(string host) => $"internal:{host}";

    /// <summary>Returns the wildcard that covers a host: <c>*.example.com</c> for <c>app.example.com</c> and for itself.</summary>
    public static string GetWildcard(string host) => $"*.{host.Split('.', 2)[^1]}";

    /// <param name="directory">The ACME server.</param>
    public static string GetAccountName(Uri directory) => $"account:{directory}";

    /// <returns>
    /// For each host of the route the certificates that it may show. Until an ACME server has
    /// issued one, the cluster's own is better than none.
    /// </returns>
    public static IEnumerable<(string Host, IReadOnlyList<string> Names)> GetCandidates(IngressRoute route) =>
        route.Tls switch
        {
            null => [],
            IngressTlsKeywords.Auto => route.Hosts.Select(h =>
                (h, (IReadOnlyList<string>)[GetAcmeName(h), GetAcmeName(GetWildcard(h)), GetInternalName(h)])
            ),
            IngressTlsKeywords.Internal => route.Hosts.Select(h => (h, (IReadOnlyList<string>)[GetInternalName(h)])),
            var name => route.Hosts.DefaultIfEmpty("*").Select(h => (h, (IReadOnlyList<string>)[name])),
        };
}
