using Gantry.Model.Certificates;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Finds which certificates the routes of a snapshot need. Pure.</summary>
internal static class RequiredIngressCertificateFinder
{
    /// <returns>
    /// The certificates that are missing, due for renewal or from another ACME server, unless an attempt failed recently.
    /// </returns>
    public static IReadOnlyList<RequiredIngressCertificate> FindDue(
        Snapshot state,
        Uri directory,
        DateTimeOffset now
    ) => [.. FindAll(state).Where(required => IsDue(state, required, directory, now))];

    /// <summary>Whether a staging server would replace a certificate that browsers may trust.</summary>
    public static bool IsDowngrade(Snapshot state, StoredIngressCertificate existing, Uri directory, DateTimeOffset now)
    {
        if (existing.ValidUntil <= now || !AcmeDirectories.IsStaging(directory.AbsoluteUri))
            return false;

        // One of unknown origin is from a server at which the cluster has an account.
        return existing.Directory is { } issuer
            ? !AcmeDirectories.IsStaging(issuer)
            : state.Certificates.Any(c =>
                c.Source == IngressCertificateSource.AcmeAccount && !AcmeDirectories.IsStaging(c.Name)
            );
    }

    /// <returns>
    /// The names of generated certificates that no route uses. ACME certificates are kept until they expire, because
    /// ACME servers limit how often they reissue a certificate.
    /// </returns>
    public static IEnumerable<string> FindUnneeded(Snapshot state, DateTimeOffset now)
    {
        var needed = FindAll(state).Select(n => n.Name).ToHashSet();
        return state
            .Certificates.Where(c =>
                !needed.Contains(c.Name)
                && (
                    c.Source == IngressCertificateSource.Internal
                    || (c.Source == IngressCertificateSource.Acme && c.ValidUntil <= now)
                )
            )
            .Select(c => c.Name);
    }

    /// <returns>A service that publishes the port, so that the ingress does not get its requests.</returns>
    public static Service? FindPublisher(Snapshot state, int port) =>
        state.Services.FirstOrDefault(s =>
            s is { IsRemoved: false, IsStopped: false }
            && s.PublishedPorts.Concat(s.Spec.Container.HostPorts).Any(p => p.Protocol == "tcp" && p.Published == port)
        );

    /// <returns>The provider of the nearest domain; null if the host needs another challenge.</returns>
    public static DnsProvider? FindDnsProvider(Snapshot state, string host) =>
        state.GetAll<DnsProvider>().Where(provider => provider.Covers(host)).MaxBy(provider => provider.Domain.Length);

    private static bool IsDue(Snapshot state, RequiredIngressCertificate required, Uri directory, DateTimeOffset now)
    {
        if (state.FindCertificate(required.Name) is not { } existing)
            return true;
        if (existing.RetryAt > now)
            return false;
        if (existing.Version == 0 || existing.RenewAt <= now)
            return true;
        var isFromAnotherServer = existing.Directory is { } issuer && issuer != directory.AbsoluteUri;
        return isFromAnotherServer && !IsDowngrade(state, existing, directory, now);
    }

    private static IEnumerable<RequiredIngressCertificate> FindAll(Snapshot state)
    {
        var routed = GetHosts(state, IngressTlsKeywords.Auto).ToList();
        var hosts = routed.Union(ListPreviewWildcards(state, routed)).ToList();
        foreach (var host in hosts)
        {
            // A host shares the certificate of a wildcard route, and gets its own while that one fails.
            var wildcard = GeneratedIngressCertificateNames.GetWildcard(host);
            var shared = state.FindCertificate(GeneratedIngressCertificateNames.GetAcmeName(wildcard));
            if (host == wildcard || !hosts.Contains(wildcard) || shared?.Problem is not null)
                yield return new RequiredIngressCertificate(
                    GeneratedIngressCertificateNames.GetAcmeName(host),
                    host,
                    IngressCertificateSource.Acme
                );

            // Served until the ACME certificate is issued.
            if (
                shared is not { Version: > 0 }
                && state.FindCertificate(GeneratedIngressCertificateNames.GetAcmeName(host)) is not { Version: > 0 }
            )
                yield return new RequiredIngressCertificate(
                    GeneratedIngressCertificateNames.GetInternalName(host),
                    host,
                    IngressCertificateSource.Internal
                );
        }

        foreach (var host in GetHosts(state, IngressTlsKeywords.Internal))
            yield return new RequiredIngressCertificate(
                GeneratedIngressCertificateNames.GetInternalName(host),
                host,
                IngressCertificateSource.Internal
            );
    }

    // ACME servers limit the new certificates of a domain, and each branch would need one.
    private static IEnumerable<string> ListPreviewWildcards(Snapshot state, List<string> hosts) =>
        state
            .Stacks.Where(stack => stack.Preview is not null)
            .Select(stack => $"*.{stack.Preview!.Domain}")
            .Intersect(hosts.Select(GeneratedIngressCertificateNames.GetWildcard))
            .Where(wildcard => FindDnsProvider(state, wildcard) is not null);

    /// <summary>Lists the hosts of the routes that have this value of <c>tls</c>.</summary>
    public static IEnumerable<string> GetHosts(Snapshot state, string tls) =>
        state
            .Services.Where(s => !s.IsWithdrawn())
            .SelectMany(s => s.AwaitsSuccessors ? s.GetRoutesInUse() : s.Spec.Ingress)
            .Where(r => r.Tls == tls)
            .SelectMany(r => r.Hosts)
            .Distinct()
            .Order(StringComparer.Ordinal);
}
