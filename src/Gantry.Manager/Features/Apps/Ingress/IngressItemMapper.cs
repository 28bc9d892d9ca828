using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Usage;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Converts routes and certificates to their API representation. Pure.</summary>
internal static class IngressItemMapper
{
    /// <summary>Lists the routes in sorted order.</summary>
    public static IEnumerable<IngressRouteItem> ListRoutes(Snapshot state, ResourceUsageSeriesStore? history = null) =>
        state
            .Services.Where(s => !s.IsRemoved)
            .SelectMany(s => ListServiceRoutes(state, s, history?.FindRequestsOfLastMinute(s.Id)))
            .OrderBy(r => r.Route, StringComparer.Ordinal);

    private static IEnumerable<IngressRouteItem> ListServiceRoutes(
        Snapshot state,
        Service service,
        RequestPoint? requests
    ) =>
        from route in service.Spec.Ingress
        let backends = state
            .GetTasks(service.Id)
            .Where(t => t.IsInService && t.Observed.Addresses.Count > 0)
            .Select(t => $"{t.Observed.Addresses[0].Address}:{t.Observed.Ports?.Resolve(route.Port) ?? route.Port}")
            .ToList()
        from claim in route.Claims
        select new IngressRouteItem(claim, service.FullName, service.IsIngressPaused, route, backends)
        {
            Stack = service.Stack,
            IsStandalone = state.FindStack(service.Stack)?.Origin.IsGenerated == true,
            Labels = service.Spec.Labels,
            Requests = requests,
        };

    /// <summary>Lists the certificates, excluding account keys.</summary>
    public static IEnumerable<IngressCertificateItem> ListCertificates(Snapshot state) =>
        state.Certificates.Where(c => c.Source != IngressCertificateSource.AcmeAccount).Select(ToItem);

    public static IngressCertificateItem ToItem(StoredIngressCertificate certificate)
    {
        var isIssued = certificate.Version > 0;
        return new IngressCertificateItem(
            certificate.Name,
            certificate.Source,
            certificate.Version,
            certificate.Hosts,
            isIssued ? certificate.ValidFrom : null,
            isIssued ? certificate.ValidUntil : null,
            certificate.Chain,
            certificate.Problem,
            certificate.RetryAt
        )
        {
            Issuer = certificate.Directory,
            Labels = certificate.Labels,
        };
    }
}
