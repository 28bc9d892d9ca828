using Gantry.Model.Services;

namespace Gantry.Orchestration.Endpoints;

/// <summary>
/// Finds the services that a service's routes name in <c>forward_auth</c>. They must share a network with the routed
/// service, so that a stack cannot use the ingress to reach services that its containers cannot reach. Pure.
/// </summary>
internal static class AuthServiceResolver
{
    /// <summary>
    /// Returns the services by their name in the address. A name that matches none, or several, is left out.
    /// </summary>
    public static IEnumerable<(string Name, Service Service)> Resolve(
        IEnumerable<Service> candidates,
        Service routed
    ) =>
        from name in routed
            .GetRoutesInUse()
            .Select(route => route.ForwardAuth?.GetServiceName())
            .OfType<string>()
            .Distinct()
        let matches = candidates
            .Where(other => !other.IsWithdrawn() && other.OneOffOf is null && HasName(other, name, routed))
            .GroupBy(other => other.Stack == routed.Stack)
            .MaxBy(isOwnStack => isOwnStack.Key)
            ?.ToList()
        where matches?.Count == 1
        select (name, matches[0]);

    private static bool HasName(Service service, string name, Service caller) =>
        service
            .Container.Networks.Where(attachment =>
                caller.Container.Networks.Any(own => own.Network == attachment.Network)
            )
            .SelectMany(attachment =>
                attachment.Aliases.Concat([service.Name, service.FullName, service.FileSpec.ContainerName ?? ""])
            )
            .Contains(name, StringComparer.OrdinalIgnoreCase);
}
