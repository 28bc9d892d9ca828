using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Describes the changes of certificates, and the pause of a service's routes. Pure.</summary>
internal static class IngressReviews
{
    /// <param name="service">After the change.</param>
    public static ChangeReview ForPause(Service service)
    {
        var routes = Wording.List([
            .. service.Spec.Ingress.SelectMany(route => route.Claims).Select(claim => claim.TrimEnd('/')),
        ]);
        return service.IsIngressPaused
            ? ChangeReview.Disruptive(
                $"Requests for {routes} no longer reach {service.FullName}. They wait for up to 30 s, and then get the status 503."
            )
            : ChangeReview.Harmless($"Requests for {routes} reach {service.FullName} again.");
    }

    /// <param name="state">Before the change.</param>
    public static ChangeReview ForStoredCertificate(Snapshot state, StoredIngressCertificate next)
    {
        var hosts = next.Hosts.Count == 0 ? "" : $" for {Wording.List(next.Hosts)}";
        var stored = $"The certificate {next.Name}{hosts} is stored, and is valid until {next.ValidUntil:yyyy-MM-dd}.";
        if (state.FindCertificate(next.Name) is null)
            return ChangeReview.Harmless(stored);
        return ChangeReview.Disruptive(
            $"The present certificate {next.Name} and its key are deleted.",
            stored,
            Wording.Describe(ListHosts(state, next.Name), "shows it at once", "show it at once")
        );
    }

    /// <param name="state">Before the change.</param>
    public static ChangeReview ForRemovedCertificate(Snapshot state, StoredIngressCertificate removed)
    {
        var (name, hosts) = (removed.Name, ListHosts(state, removed.Name));
        return removed.Source switch
        {
            IngressCertificateSource.Authority => ForReplacedAuthority(state, name),
            IngressCertificateSource.Acme when hosts.Count > 0 => ChangeReview.Disruptive(
                $"The certificate {name} is deleted, and a new one is ordered. Until that is issued, clients of {Wording.List(hosts)} may get one that they do not trust.",
                "ACME servers limit how often they issue a certificate."
            ),
            IngressCertificateSource.Internal when hosts.Count > 0 => ChangeReview.Harmless(
                $"The certificate {name} is deleted, and the same CA signs a new one at once."
            ),
            IngressCertificateSource.Acme or IngressCertificateSource.Internal => ChangeReview.Disruptive(
                $"The certificate {name} is deleted. No route shows it."
            ),
            IngressCertificateSource.File
            or IngressCertificateSource.AcmeAccount
            or IngressCertificateSource.Unrecognized
            or _ => ChangeReview.Destructive(name, $"{name} and its private key are deleted for good."),
        };
    }

    private static ChangeReview ForReplacedAuthority(Snapshot state, string name)
    {
        var signed = state.Certificates.Where(certificate => certificate.Source == IngressCertificateSource.Internal);
        return ChangeReview.Destructive(
            name,
            $"The CA {name} is deleted for good, and a new one takes its place.",
            "Clients that trust the present CA refuse the certificates of the new one, until you give them that.",
            Wording.Describe(
                [.. signed.SelectMany(certificate => certificate.Hosts).Distinct()],
                "gets a certificate of the new CA",
                "get certificates of the new CA"
            )
        );
    }

    private static List<string> ListHosts(Snapshot state, string certificate) =>
        [
            .. state
                .Services.Where(service => !service.IsRemoved)
                .SelectMany(service => service.Spec.Ingress)
                .SelectMany(GeneratedIngressCertificateNames.GetCandidates)
                .Where(candidate => candidate.Names.Contains(certificate))
                .Select(candidate => candidate.Host)
                .Distinct(),
        ];
}
