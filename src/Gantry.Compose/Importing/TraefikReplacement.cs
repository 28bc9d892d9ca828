using Gantry.Compose.Mapping.Traefik;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Compose.Importing;

/// <summary>
/// Hands the sites of a Traefik that reads Swarm to the ingress. After the import, that Traefik would find no service. Pure.
/// </summary>
public static class TraefikReplacement
{
    private const string MiddlewarePrefix = "traefik.http.middlewares.";

    /// <summary>Changes the generated files, and records a problem for each site that would go down.</summary>
    public static void Apply(IReadOnlyList<SourceStack> stacks)
    {
        var services = stacks.SelectMany(stack => stack.Services).ToList();
        var hasLabels = services.Exists(service => GetLabels(service).Count > 0);
        var proxies = services.FindAll(service => ReadsSwarm(service, hasLabels));
        if (proxies.Count == 0)
            return;

        if (proxies.Count > 1)
            proxies[0]
                .Refuse(
                    "Several Traefiks read this Swarm, and the ingress would serve all their sites on the same ports. Keep one."
                );
        foreach (var service in services.Except(proxies))
            HideIfIgnored(service, proxies[0]);

        var middlewares = services
            .SelectMany(GetLabels)
            .Where(label => label.Key.StartsWith(MiddlewarePrefix, StringComparison.OrdinalIgnoreCase))
            .ToLookup(label => label.Key.Split('.')[3], StringComparer.OrdinalIgnoreCase);
        proxies.ForEach(proxy => CheckOwnRouters(proxy, middlewares));
        proxies.ForEach(Disable);
        services.ForEach(service => CopyMiddlewares(service, middlewares));
        foreach (var stack in stacks)
            CheckRoutes(stack);
    }

    // The provider may be set in a file of the node. Only that of Swarm reads the labels of services.
    private static bool ReadsSwarm(SourceService service, bool hasLabels) =>
        GetOptions(service).Any(TraefikRouteMapper.SelectsSwarm)
        || (
            hasLabels
            && ImageReferenceParser.GetRepository(service.Definition.GetText("image")).Split('/')[^1] is "traefik"
        );

    private static IEnumerable<string> GetOptions(SourceService service) =>
        service
            .Definition.GetTexts("entrypoint")
            .Concat(service.Definition.GetTexts("command"))
            .Concat(
                service
                    .Definition.GetTextMap("environment")
                    .Select(variable => $"{variable.Key.Replace('_', '.')}={variable.Value}")
            );

    private static List<KeyValuePair<string, string>> GetLabels(SourceService service) =>
        [
            .. service
                .Definition.GetTextMap("deploy.labels")
                .Where(label => label.Key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase)),
        ];

    private static string? FindOption(SourceService proxy, string name) =>
        GetOptions(proxy)
            .Select(option => option.Split('=', 2))
            .LastOrDefault(pair => pair[0].EndsWith($".{name}", StringComparison.OrdinalIgnoreCase))
            ?[^1];

    // The ingress must not publish a service that Traefik has left out. The Swarm provider ignores the labels of containers.
    private static void HideIfIgnored(SourceService service, SourceService proxy)
    {
        var labels = TraefikLabels.Parse(GetLabels(service));
        if (!labels.Exists && !TraefikLabels.Parse(service.Definition.GetTextMap("labels")).Exists)
            return;
        var isEnabled = labels["enable"].ReadFlag();
        if (labels.Exists && isEnabled is null && !GetOptions(proxy).Any(TraefikRouteMapper.SelectsSwarm))
            service.Refuse(
                "A configuration file decides whether Traefik serves it. Set the label traefik.enable first."
            );
        isEnabled ??= !"false".Equals(FindOption(proxy, "exposedByDefault"), StringComparison.OrdinalIgnoreCase);
        if (!labels.Exists || isEnabled is false || !MeetsConstraint(service, proxy))
            Hide(service);
    }

    private static void Hide(SourceService service) =>
        service.Definition.GetOrAddMap("deploy").GetOrAddMap("labels")["traefik.enable"] = "false";

    private static bool MeetsConstraint(SourceService service, SourceService proxy)
    {
        if (FindOption(proxy, "constraints") is not { } constraint)
            return true;
        if (constraint.Split(['`', '"'], StringSplitOptions.TrimEntries) is ["Label(", var name, ",", var value, ")"])
            return service.Definition.GetTextMap("deploy.labels").GetValueOrDefault(name) == value;
        proxy.Refuse($"Gantry cannot tell which sites the constraint {constraint} selects. Reduce it to one Label().");
        return false;
    }

    // Besides its dashboard and the redirect to HTTPS, a router on Traefik itself may guard a path of another service.
    private static void CheckOwnRouters(SourceService proxy, ILookup<string, KeyValuePair<string, string>> middlewares)
    {
        var routers = TraefikLabels.Parse(GetLabels(proxy))["http.routers"];
        foreach (var name in routers.Names.Where(name => routers[name]["service"].ReadText() != "api@internal"))
        {
            if (
                routers[name]["middlewares"].ReadList() is not [var only]
                || !middlewares[only.Split('@')[0]]
                    .Any(label => label.Key.Contains(".redirectscheme.", StringComparison.OrdinalIgnoreCase))
            )
                proxy.Refuse($"Its router '{name}' would be lost. Move it to the labels of a site, or remove it.");
        }
    }

    // The service stays in the file, with its settings and the volume of its certificates.
    private static void Disable(SourceService proxy)
    {
        var deploy = proxy.Definition.GetOrAddMap("deploy");
        proxy.Definition.Remove("ports");
        deploy.Remove("mode");
        deploy["replicas"] = 0;
        Hide(proxy);
        proxy.Warn(
            "This Traefik reads Swarm, so it gets 0 replicas, and Gantry's ingress serves the labelled sites on its own ports (80 and 443 by default). "
                + "Certificates are issued again. Its dashboard, and routes, middlewares and constraints in its configuration files, are not carried over."
        );
        if (GetOptions(proxy).Any(option => option.Contains(".http.middlewares", StringComparison.OrdinalIgnoreCase)))
            proxy.Refuse(
                "An entry point has middlewares, which the ingress would not apply. Move them to the labels of the routers first."
            );
    }

    // Traefik's names are global. Gantry finds a middleware only in the stack that uses it.
    private static void CopyMiddlewares(
        SourceService service,
        ILookup<string, KeyValuePair<string, string>> middlewares
    )
    {
        var pending = new Queue<KeyValuePair<string, string>>(GetLabels(service));
        while (pending.TryDequeue(out var label))
        {
            var names = label.Key.EndsWith(".middlewares", StringComparison.OrdinalIgnoreCase)
                ? label.Value.Split(',')
                : [];
            foreach (var needed in names.SelectMany(name => middlewares[name.Split('@')[0].Trim()]))
            {
                if (service.Definition.GetOrAddMap("deploy").GetOrAddMap("labels").TryAdd(needed.Key, needed.Value))
                    pending.Enqueue(needed);
            }
        }
    }

    private static void CheckRoutes(SourceStack stack)
    {
        if (ComposeReader.Read(stack.Name, stack.ToBundle()) is not ComposeReadResult.ValidStack(_, var warnings))
            return;
        stack.Warnings.AddRange(
            warnings
                .Where(warning => warning.Code == TraefikRouteMapper.ProblemCode)
                .Select(warning => $"{stack.Name}: {warning.Message}")
        );
        stack.Problems.AddRange(
            warnings
                .Where(warning => warning.Code == TraefikRouteMapper.LostRouteCode)
                .Select(warning => $"{stack.Name}: {warning.Message} Change the labels in Swarm first.")
        );
    }
}
