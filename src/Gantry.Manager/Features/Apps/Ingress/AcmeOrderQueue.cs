using Gantry.Model.Certificates;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>
/// Decides which ACME orders start next. An order for a name that points elsewhere takes minutes to fail, so orders run
/// side by side, and renewals, new names and retries each have their own limit. Pure.
/// </summary>
internal static class AcmeOrderQueue
{
    /// <summary>A round takes a second, and Let's Encrypt allows five requests for an account in that time.</summary>
    private const int MaxStartsPerRound = 5;

    private const int MaxRunning = 50;

    /// <summary>Each of these is a process of lego.</summary>
    private const int MaxRunningOverDns = 6;

    /// <returns>Renewals first, and first attempts before retries.</returns>
    public static List<AcmeOrder> SelectNext(
        Snapshot state,
        IEnumerable<RequiredIngressCertificate> due,
        IReadOnlyCollection<AcmeOrder> running
    )
    {
        var waiting = due.Where(required => required.Source == IngressCertificateSource.Acme)
            .Select(required => CreateOrder(state, required))
            .OrderByDescending(order => order.IsRenewal)
            .ThenBy(order => order.IsRetry);
        var selected = new List<AcmeOrder>();
        foreach (var order in waiting)
        {
            if (CanStart(order, [.. running, .. selected]))
                selected.Add(order);
            if (selected.Count == MaxStartsPerRound)
                break;
        }

        return selected;
    }

    private static AcmeOrder CreateOrder(Snapshot state, RequiredIngressCertificate required)
    {
        var existing = state.FindCertificate(required.Name);
        return new AcmeOrder(
            required,
            IsRenewal: existing is { Version: > 0 },
            IsRetry: existing is { Failures: > 0 },
            IsOverDns: RequiredIngressCertificateFinder.FindDnsProvider(state, required.Host) is not null
        );
    }

    private static bool CanStart(AcmeOrder order, List<AcmeOrder> running)
    {
        // A wildcard and its domain are proven by the same DNS record, and some providers keep only one value.
        if (running.Exists(other => other.Domain == order.Domain))
            return false;

        // A host needs no certificate of its own if that of its wildcard is issued.
        var wildcard = GeneratedIngressCertificateNames.GetWildcard(order.Required.Host);
        if (running.Exists(other => other.Required.Host == wildcard))
            return false;
        var alike = running.Count(other =>
            other.IsRenewal == order.IsRenewal && other.IsRetry == order.IsRetry && other.IsOverDns == order.IsOverDns
        );
        return alike < (order.IsOverDns ? MaxRunningOverDns : MaxRunning);
    }
}

/// <summary>One attempt to get a certificate from the ACME server.</summary>
internal sealed record AcmeOrder(RequiredIngressCertificate Required, bool IsRenewal, bool IsRetry, bool IsOverDns)
{
    /// <summary>The host without a wildcard.</summary>
    public string Domain { get; } = Required.Host.TrimStart('*', '.');
}
