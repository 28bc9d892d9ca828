using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>
/// Finds the services that the routes of a service name in <c>forward_auth</c>. Only those on one of its networks
/// count: the ingress must not reach more for a stack than the stack's own containers do. Pure.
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
            .Spec.Ingress.Select(route => route.ForwardAuth?.GetServiceName())
            .OfType<string>()
            .Distinct()
        let matches = candidates
            .Where(other => !other.IsRemoved && other.OneOffOf is null && HasName(other, name, routed))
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
