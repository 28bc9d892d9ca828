using Gantry.Compose.Reading;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Checks that link aliases are unambiguous. An alias is visible to everybody on the networks that both services share,
/// so two services cannot use the same alias there.
/// </summary>
internal sealed class LinkAliasValidator(IReadOnlyList<ServiceSpec> services, ComposeProblemCollector problems)
{
    private readonly Dictionary<string, ServiceSpec> _byName = services.ToDictionary(s => s.Name);

    // The service that a name refers to on a network, and what defines it.
    private readonly Dictionary<(string Network, string Name), (string Service, string Reason)> _meanings = [];

    public void Run(IReadOnlyDictionary<string, ServiceDeclaration> declarations)
    {
        var linking = services.Where(s => s.Links.Count > 0).ToList();
        if (linking.Count == 0)
            return;

        foreach (var service in services)
        {
            foreach (var network in GetNetworks(service))
                _meanings.TryAdd((network, NormalizeName(service.Name)), (service.Name, "is a service with this name"));
        }

        foreach (var service in linking)
        {
            foreach (var (link, position) in declarations[service.Name].Links)
            {
                if (_byName.TryGetValue(link.Service, out var target))
                    Check(service, target, link, position);
            }
        }
    }

    private void Check(ServiceSpec service, ServiceSpec target, ServiceLink link, SourcePosition position)
    {
        var shared = GetNetworks(service).Intersect(GetNetworks(target)).ToList();
        if (shared.Count == 0)
            problems.Warn(
                position,
                "no_effect",
                $"services.{service.Name} links to {ComposeProblemCollector.Quote(link.Service)}, but they have no common network, so it cannot be reached.",
                "Add both services to the same network."
            );
        foreach (var network in shared)
        {
            var key = (network, NormalizeName(link.Alias));
            if (
                _meanings.TryAdd(key, (target.Name, "another service links to by this name"))
                || _meanings[key].Service == target.Name
            )
                continue;
            var (other, reason) = _meanings[key];
            problems.AddError(
                position,
                "conflict",
                $"services.{service.Name} links to {ComposeProblemCollector.Quote(target.Name)} as {ComposeProblemCollector.Quote(link.Alias)}, but on network {network} this name already refers to {ComposeProblemCollector.Quote(other)}, which {reason}.",
                "Choose another alias for the link, or put the services on separate networks. An alias is visible to all services on a network."
            );
            return;
        }
    }

    private static IEnumerable<string> GetNetworks(ServiceSpec service) =>
        service.Container.Networks.Select(n => n.Network);

    // As in DNS, names are case-insensitive.
    private static string NormalizeName(string name) => name.ToLowerInvariant();
}
