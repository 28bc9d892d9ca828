using Gantry.Model.Services;
using static Gantry.Compose.Reading.ComposeProblemCollector;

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
    public const string ProblemCode = "traefik_label";

    /// <summary>The code of a warning about requests that Traefik serves, and the ingress does not.</summary>
    public const string LostRouteCode = "traefik_route";

    public List<ServiceSpec> AddRoutes()
    {
        var labelled = services
            .Select(service =>
                (Service: service, Labels: TraefikLabels.Parse(service.Container.Labels.Concat(service.Labels)))
            )
            .Where(found => found.Labels.Exists && found.Labels["enable"].ReadFlag() != false)
            .ToList();
        var proxies = services.FindAll(service =>
            (service.Replicas > 0 || service.Mode.IsGlobal) && IsTraefik(service)
        );
        foreach (var proxy in proxies.Where(proxy => proxy.Container.Command?.Any(SelectsSwarm) is true))
            Warn(
                proxy.Name,
                "Traefik's Swarm provider finds no service of Gantry, so its sites answer 404.",
                "Remove this service. The ingress reads Traefik's labels."
            );
        if (labelled.Count == 0 || proxies.Count > 0)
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

    /// <summary>Whether an argument of Traefik enables the Swarm provider of version 1, 2 or 3.</summary>
    public static bool SelectsSwarm(string argument) =>
        (
            argument.Contains("providers.swarm", StringComparison.OrdinalIgnoreCase)
            || argument.Contains("docker.swarmmode", StringComparison.OrdinalIgnoreCase)
        ) && !argument.EndsWith("=false", StringComparison.OrdinalIgnoreCase);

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
            Warn(router.Service, message, "Configure this route with x-gantry.ingress instead.", LostRouteCode);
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
            Warn(
                service,
                $"Gantry does not support the Traefik label {Quote(label)} and ignores it.",
                code: DefinesRoute(label) ? LostRouteCode : ProblemCode
            );
    }

    // The rule of a TCP router or of Traefik 1, or a UDP router, which has none.
    private static bool DefinesRoute(string label) =>
        label.EndsWith(".rule", StringComparison.OrdinalIgnoreCase)
        || label.StartsWith("traefik.udp.routers.", StringComparison.OrdinalIgnoreCase);

    private void Warn(string service, string message, string? hint = null, string code = ProblemCode)
    {
        var value = declarations[service].Value;
        value.Log.Warn(value.Position, code, $"{value.Path}: {message}", hint);
    }
}
