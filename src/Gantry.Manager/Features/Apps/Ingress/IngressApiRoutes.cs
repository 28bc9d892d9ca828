using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>The API routes for the ingress and its certificates.</summary>
internal sealed class IngressApiRoutes(
    StateStore store,
    NodeResourceUsageCache usages,
    StoreCertificateOperation storeCertificate,
    RemoveCertificateOperation removeCertificate,
    PauseServiceIngressOperation pauseIngress
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            IngressApi.ListRoutes,
            "Returns the hosts and paths of the ingress, with the services that receive their requests.",
            // A watch sends only changes of the store, so its figures would grow old.
            http => CreateRouteList(http.WantsEvents ? null : usages.History)
        );
        routes.MapList(IngressApi.ListCertificates, "Returns the TLS certificates of the ingress.", _ =>
            CreateCertificateList()
        );
        routes.MapItem(IngressApi.GetCertificate, "Returns a certificate, without its private key.", Read);
        routes.MapMutation(
            IngressApi.PutCertificate,
            new RouteMetadata(
                AccessLevel.Admin,
                "Stores a TLS certificate with its private key, or replaces a stored one. With If-Match: *, it must exist."
            )
            {
                Headers = ApiRouteTable.CreationHeaders,
            },
            async request =>
            {
                request.RejectPrecondition("A certificate");
                var stored = await storeCertificate.RunAsync(
                    request.Http.GetRouteText("name"),
                    request.ReadBody(),
                    request.ExistenceCondition,
                    request.Context,
                    request.Aborted
                );
                request.Announce(IngressReviews.ForStoredCertificate(store.Current, stored));
                return IngressItemMapper.ToItem(stored);
            }
        );
        routes.MapMutation(
            IngressApi.RemoveCertificate,
            new RouteMetadata(AccessLevel.Admin, "Removes a certificate. Fails if a route uses it."),
            async request =>
            {
                request.RejectPrecondition("A certificate");
                var removed = await removeCertificate.RunAsync(
                    request.Http.GetRouteText("name"),
                    request.Context,
                    request.Aborted
                );
                request.Announce(IngressReviews.ForRemovedCertificate(store.Current, removed));
                return IngressItemMapper.ToItem(removed);
            }
        );
        foreach (var isPaused in (bool[])[true, false])
        {
            routes.MapMutation(
                isPaused ? IngressApi.Pause : IngressApi.Resume,
                new RouteMetadata(
                    AccessLevel.Write,
                    isPaused
                        ? "Pauses the ingress of a service. Requests wait up to 30 s for it to resume, then get a 503 response."
                        : "Resumes the ingress of a paused service."
                ),
                async request =>
                {
                    var id = store.Current.ResolveService(request.Http.GetRouteText("service")).Id;
                    var service = await pauseIngress.RunAsync(
                        id,
                        isPaused,
                        request.ServiceCondition,
                        request.Context,
                        request.Aborted
                    );
                    request.Announce(IngressReviews.ForPause(service));
                    return ServiceItemMapper.ToItem(store.Current, service);
                }
            );
        }
    }

    private static (IngressCertificateItem, string?) Read(HttpContext http, Snapshot state) =>
        (
            CreateCertificateList().Find(state, http.GetRouteText("name"))
                ?? throw ApiProblemFactory.CreateNotFound(
                    $"Certificate '{http.GetRouteText("name")}' not found. List certificates with 'gantry certificate ls'."
                ),
            null
        );

    private static WatchableList<IngressCertificateItem> CreateCertificateList() =>
        new(
            IngressItemMapper.ListCertificates,
            item => item.Name,
            (state, name) => IngressItemMapper.ListCertificates(state).FirstOrDefault(c => c.Name == name),
            (_, change) =>
                change is ObjectChange.Of<StoredIngressCertificate> { Latest: var certificate }
                    ? [certificate.Name]
                    : []
        );

    private static WatchableList<IngressRouteItem> CreateRouteList(ResourceUsageSeriesStore? history) =>
        new(
            state => IngressItemMapper.ListRoutes(state, history),
            item => item.Route,
            (state, route) => IngressItemMapper.ListRoutes(state).FirstOrDefault(r => r.Route == route),
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<Service> { Old: var old, New: var service } => GetClaims(old)
                        .Union(GetClaims(service)),
                    ObjectChange.Of<ServiceTask> { Latest: var task } => GetClaims(state.Find(task.ServiceId)),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };

    private static IEnumerable<string> GetClaims(Service? service) =>
        service?.Spec.Ingress.SelectMany(r => r.Claims) ?? [];
}
