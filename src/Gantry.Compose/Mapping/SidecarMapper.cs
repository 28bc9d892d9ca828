using Gantry.Compose.Reading;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// A service that uses the namespaces (<c>network_mode: service:vpn</c>) or unnamed volumes (<c>volumes_from</c>) of
/// another one's containers: task by task, on the same node.
/// </summary>
/// <param name="active">The services whose profiles are active.</param>
internal sealed class SidecarMapper(
    ServiceDeclaration declaration,
    IReadOnlyDictionary<string, ServiceDeclaration> active
)
{
    /// <summary>
    /// Returns the replica count of the service whose namespace is shared. Null if no namespace is shared or that
    /// service has no replica count.
    /// </summary>
    public int? GetHostReplicas() =>
        declaration.Container.Namespaces?.OfService is { } name && active.TryGetValue(name, out var host)
            ? GetReplicas(host)?.Value
            : null;

    /// <summary>
    /// Returns the service's namespaces. The IPC namespace is made shareable if another service uses it.
    /// </summary>
    public LinuxNamespaces? BuildNamespaces() =>
        declaration.Container.Namespaces?.Ipc is null && declaration.Scope.IpcHosts.Contains(declaration.Name)
            ? (declaration.Container.Namespaces ?? new LinuxNamespaces()) with
            {
                Ipc = "shareable",
            }
            : declaration.Container.Namespaces;

    private static ValueWithPosition<int>? GetReplicas(ServiceDeclaration service) => service.Replicas ?? service.Scale;

    /// <param name="volumesAt">Position of the <c>volumes_from</c> that needs the other container.</param>
    public void Check(ContainerSpec container, SourcePosition? volumesAt)
    {
        if (container.SidecarOf is not { } name || !active.TryGetValue(name, out var host))
            return;
        var position = volumesAt ?? declaration.SharesWith[0].At;
        var problems = declaration.Scope.Log;
        var hosts = declaration.SharesWith.Select(s => s.Service).Append(name).Distinct().ToList();
        if (hosts.Count > 1)
            problems.AddError(
                position,
                "conflict",
                $"{declaration.Value.Path} shares namespaces or volumes with the containers of {string.Join(" and ", hosts.Select(ComposeProblemCollector.Quote))}, but it can only share with one service.",
                "Keep one of them."
            );
        else if (host.Container.Namespaces?.OfService is { } next)
            problems.AddError(
                position,
                "conflict",
                $"{declaration.Value.Path} shares namespaces or volumes with {ComposeProblemCollector.Quote(name)}, which itself uses the namespaces of {ComposeProblemCollector.Quote(next)}.",
                $"Use `service:{next}` directly."
            );
        else if (
            host.Mode != declaration.Mode
            || (GetReplicas(declaration) is { } own && own.Value != (GetReplicas(host)?.Value ?? 1))
        )
            problems.AddError(
                position,
                "conflict",
                $"{declaration.Value.Path} shares namespaces or volumes with {ComposeProblemCollector.Quote(name)}, so both need the same mode and number of replicas.",
                "Remove `replicas` from this service, or set the same number for both services."
            );
    }
}
