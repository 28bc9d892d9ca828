using Gantry.Model.Services;
using static Gantry.Compose.ComposeProblemCollector;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>
/// Adds the routes that Traefik's labels describe to the services of a stack. A router that Gantry cannot serve becomes
/// a route that refuses every request. The labels cause warnings, but never an error.
/// </summary>
internal sealed class TraefikRouteMapper(
    List<ServiceSpec> services,
    IReadOnlyDictionary<string, ServiceDeclaration> declarations
)
{
    private const string ProblemCode = "traefik_label";

    public List<ServiceSpec> AddRoutes()
    {
        var labelled = services
            .Select(service =>
                (Service: service, Labels: TraefikLabels.Parse(service.Container.Labels.Concat(service.Labels)))
            )
            .Where(found => found.Labels.Exists && found.Labels["enable"].ReadFlag() != false)
            .ToList();
        if (labelled.Count == 0 || services.Exists(IsTraefik))
            return services;

        var all = labelled.ConvertAll(found => found.Labels);
        labelled.RemoveAll(found => declarations[found.Service.Name].Ingress.Count > 0);
        var routers = labelled
            .SelectMany(found => new TraefikRouterReader(found.Service, found.Labels, all).Read())
            .ToList();
        var selected = TraefikRouteSelector
            .Select(routers, [.. services.SelectMany(service => service.Ingress)])
            .ToList();
        var claims = selected.ToLookup(choice => choice.Router, choice => choice.Route.Claims);
        var routes = selected.ToLookup(choice => choice.Router.Service, choice => choice.Route);
        routers.ForEach(router =>
            WarnOfRouter(router, [.. claims[router].SelectMany(claim => claim)], routes.Contains(router.Service))
        );
        labelled.ForEach(found => WarnOfUnread(found.Service.Name, found.Labels));
        return services.ConvertAll(service => service with { Ingress = [.. service.Ingress, .. routes[service.Name]] });
    }

    // If the stack runs Traefik itself, the labels are meant for that Traefik, with entry points and middlewares that
    // only it knows.
    private static bool IsTraefik(ServiceSpec service) =>
        ImageReferenceParser.GetRepository(service.Container.Image).Split('/')[^1] is "traefik"
        || (service.Build is not null && service.Name is "traefik")
        || service.Container.Command?.Any(argument =>
            argument.StartsWith("--providers.", StringComparison.OrdinalIgnoreCase)
        )
            is true;

    /// <param name="claims">The hosts and paths for which the router was chosen.</param>
    private void WarnOfRouter(TraefikRouter router, List<string> claims, bool serviceHasRoutes)
    {
        var subject = $"the Traefik router {Quote(router.Name)}";
        if (router.Problem is { } problem)
        {
            var message =
                claims.Count > 0
                    ? $"{subject} is closed, because {problem}. Requests to {string.Join(", ", claims)} get status 403."
                    : $"{subject} is ignored, because {problem}. Only the stack's other routes are served.";
            Warn(router.Service, message, "Configure this route with x-gantry.ingress instead.");
        }
        else if (claims.Count == 0 && (router.ServesHttps || !serviceHasRoutes))
        {
            Warn(router.Service, $"{subject} is ignored, because another route has the same hosts and paths.");
        }
    }

    private void WarnOfUnread(string service, TraefikLabels labels)
    {
        // These labels choose how Traefik reaches a container, which the ingress knows.
        labels.Skip("docker", "swarm");
        foreach (var label in labels.FindUnread())
            Warn(service, $"Gantry does not support the Traefik label {Quote(label)} and ignores it.");
    }

    private void Warn(string service, string message, string? hint = null)
    {
        var value = declarations[service].Value;
        value.Log.Warn(value.Position, ProblemCode, $"{value.Path}: {message}", hint);
    }
}
