using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>Keeps the requests of a changed route where they were, until its port listens. See decision 0082. Pure.</summary>
internal static class ServedRouteSelector
{
    /// <summary>
    /// Returns the routes of a service. One that moves to another service of the stack stays with the old one until the new one
    /// listens.
    /// </summary>
    public static IReadOnlyList<IngressRoute> SelectRoutes(Snapshot state, Service service)
    {
        if (service.RouteChange is null)
            return service.FileSpec.Ingress;

        var routes = service.FileSpec.Ingress.ToList();
        var changed = state
            .GetServices(service.Stack)
            .Where(other => other.RouteChange is not null && !other.IsWithdrawn() && other.GetRoutesInUse().Count > 0)
            .Select(other => (Service: other, Endpoints: ServiceEndpoints.Find(state, other)))
            .ToList();
        foreach (var (target, endpoints) in changed)
        {
            foreach (var route in target.GetNewRoutes().Where(route => !endpoints.Any(e => e.IsListening(route))))
            {
                var source = changed
                    .Find(s => s.Endpoints.Count > 0 && FindPrevious(s.Service, route) is not null)
                    .Service;
                if (source is null || source.Id == target.Id)
                    continue;
                if (service.Id == target.Id)
                    routes.Remove(route);
                else if (service.Id == source.Id)
                    routes.Add(
                        FindPrevious(source, route)! with
                        {
                            Hosts = route.Hosts,
                            Paths = route.Paths,
                            Tls = route.Tls,
                            IsTlsDefault = route.IsTlsDefault,
                        }
                    );
            }
        }

        return service.AwaitsSuccessors ? [.. routes, .. ListDropped(state, service)] : routes;
    }

    /// <summary>Returns the previous routes of a service, for the hosts on which no other route takes their place.</summary>
    private static IEnumerable<IngressRoute> ListDropped(Snapshot state, Service service)
    {
        var taken = state
            .GetServices(service.Stack)
            .SelectMany(other => ListRoutesBefore(other, service))
            .SelectMany(route => route.Claims)
            .ToHashSet();
        var foreignHosts = state
            .Services.Where(other => other.Stack != service.Stack)
            .SelectMany(other => other.GetRoutesInUse())
            .SelectMany(route => route.Hosts.DefaultIfEmpty("*"))
            .ToHashSet();
        foreach (var route in service.RouteChange!.Previous)
        {
            var hosts = route
                .Hosts.DefaultIfEmpty("*")
                .Where(host => !foreignHosts.Contains(host) && !taken.Overlaps((route with { Hosts = [host] }).Claims))
                .ToList();
            if (hosts.Count > 0)
                yield return route.Hosts.Count == 0 ? route : route with { Hosts = hosts };
        }
    }

    // After an interrupted release, two services may have dropped the same route.
    private static IReadOnlyList<IngressRoute> ListRoutesBefore(Service other, Service service) =>
        other.AwaitsSuccessors && string.CompareOrdinal(other.Name, service.Name) < 0
            ? other.GetRoutesInUse()
            : other.FileSpec.Ingress;

    /// <summary>Returns the version of a route whose port and protocol apply to one container.</summary>
    public static IngressRoute SelectVersion(
        Snapshot state,
        Service service,
        ServiceEndpoint endpoint,
        IngressRoute route
    )
    {
        var ofRevision = FindOverlap(endpoint.FindPreviousSpec(state, service)?.Ingress, route) ?? route;
        var previous = FindOverlap(service.RouteChange?.Previous, route);
        var keepsPrevious = previous is not null && !endpoint.IsListening(ofRevision) && endpoint.IsListening(previous);
        var selected = keepsPrevious ? previous! : ofRevision;
        return selected.Port == 0 && endpoint.Ports?.Resolve(selected.Port) is { } exposed
            ? selected with
            {
                Port = exposed,
            }
            : selected;
    }

    private static IngressRoute? FindPrevious(Service service, IngressRoute route) =>
        service.RouteChange?.Previous.FirstOrDefault(old => old.Covers(route));

    private static IngressRoute? FindOverlap(IReadOnlyList<IngressRoute>? routes, IngressRoute route) =>
        routes?.FirstOrDefault(other => other.NeedsTasks() && other.Claims.Intersect(route.Claims).Any());
}
