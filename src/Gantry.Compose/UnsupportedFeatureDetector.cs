using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>Finds features that compose files may use but this version does not support. Pure.</summary>
public static class UnsupportedFeatureDetector
{
    /// <returns>
    /// One sentence for each unsupported feature that is essential to the service: it is not deployed.
    /// </returns>
    public static IEnumerable<string> FindProblems(StackSpec stack)
    {
        var drivers = stack
            .Secrets.Select(s => (Name: $"Secret '{s.Name}'", Driver: s.TemplateDriver))
            .Concat(stack.Configs.Select(c => (Name: $"Config '{c.Name}'", Driver: c.TemplateDriver)));
        foreach (var (name, driver) in drivers.Where(d => d.Driver is not (null or "golang")))
            yield return $"{name} has 'template_driver: {driver}', which Gantry does not support. Use 'golang'.";
        foreach (var service in stack.Services)
        {
            foreach (var shared in FindSharedNamespaces(service.Container.Namespaces ?? new LinuxNamespaces()))
                yield return $"Service '{service.Name}' has '{shared}', which Gantry does not support, because that container may run on another node. Add the container to the stack as a service, and use 'service:NAME'.";
        }
    }

    private static IEnumerable<string> FindSharedNamespaces(LinuxNamespaces namespaces) =>
        from key in new (string Name, string? Value)[]
        {
            ("network_mode", namespaces.Network),
            ("pid", namespaces.Pid),
            ("ipc", namespaces.Ipc),
        }
        where key.Value?.StartsWith("container:", StringComparison.Ordinal) is true
        select $"{key.Name}: {key.Value}";
}
