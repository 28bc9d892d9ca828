using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Conditions;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives the conditions of the ingress's certificates. Pure.</summary>
internal static class CertificateConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state, DateTimeOffset now)
    {
        foreach (var certificate in state.Certificates.Where(c => !IsReplacedByWildcard(state, c)))
        {
            if (certificate.Problem is not null && FindStack(state, certificate.Name) is { } stack)
                yield return DescribeFailure(certificate) with
                {
                    Stack = stack,
                };

            // Renewals begin when a third of the lifetime remains, so a quarter means that they have failed for a while.
            if (certificate.Version > 0 && GetWarningTime(certificate) < now)
                yield return DescribeExpiry(certificate);
        }
    }

    /// <returns>The stack whose route needs this certificate from the ACME server; null if none does.</returns>
    public static string? FindStack(Snapshot state, string certificate) =>
        state
            .Services.FirstOrDefault(service =>
                !service.IsRemoved
                && service.Spec.Ingress.SelectMany(GeneratedIngressCertificateNames.GetAcmeNames).Contains(certificate)
            )
            ?.Stack;

    private static bool IsReplacedByWildcard(Snapshot state, StoredIngressCertificate certificate)
    {
        if (certificate.Source != IngressCertificateSource.Acme)
            return false;
        var wildcard = GeneratedIngressCertificateNames.GetWildcard(certificate.Name);
        var shared = state.FindCertificate(GeneratedIngressCertificateNames.GetAcmeName(wildcard));
        return shared?.ValidUntil > certificate.ValidUntil;
    }

    private static DateTimeOffset GetWarningTime(StoredIngressCertificate certificate) =>
        ClusterConditions.GetWarningTime(certificate.ValidFrom, certificate.ValidUntil);

    private static Condition DescribeFailure(StoredIngressCertificate certificate)
    {
        var isRenewal = certificate.Version > 0;
        var effect = isRenewal
            ? $"Visitors still get the old one, which is valid until {certificate.ValidUntil:u}."
            : "Visitors get a certificate that they do not trust.";
        return new Condition(
            Condition.OfCertificate,
            certificate.Name,
            ConditionType.CertificateFailed,
            isRenewal ? ConditionReason.NotRenewed : ConditionReason.Failed,
            $"{certificate.Problem} {effect}",
            "Correct the cause, which is often a DNS record or a closed port. Then deploy the stack again, or wait for the next attempt: gantry certificate ls"
        );
    }

    private static Condition DescribeExpiry(StoredIngressCertificate certificate) =>
        new(
            Condition.OfCertificate,
            certificate.Name,
            ConditionType.CertificateExpiring,
            ConditionReason.NotRenewed,
            $"It is valid until {certificate.ValidUntil:u}. {certificate.Problem ?? "It has not been renewed."}",
            "Store a new one, or correct what prevents its renewal. See: gantry certificate ls"
        )
        {
            Since = GetWarningTime(certificate),
        };
}
