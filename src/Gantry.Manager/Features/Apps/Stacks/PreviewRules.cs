using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>What differs in each deploy of a preview, whoever makes it. Pure. See decision 0092.</summary>
internal static class PreviewRules
{
    private const long DefaultMemoryBytes = 512 << 20;
    private const long DefaultProcesses = 4096;
    private const int ShortIdLength = 12;

    /// <summary>A tenth of the default.</summary>
    private const long MaxCpuShares = 102;

    /// <summary>Below that of a build, and far above that of other containers.</summary>
    private const int MinOomScoreAdjustment = 900;

    /// <returns>One sentence for each port, route and image that may be another stack's.</returns>
    public static IEnumerable<string> FindProblems(StackPreview preview, StackSpec stack)
    {
        foreach (var service in stack.Services)
        {
            if (service.GetAllPorts().Any())
                yield return $"Service '{service.Name}' publishes a port, which a preview cannot. Write 'ports: !reset []' for it in {StackPreview.FileName}.";

            if (service.Container.GetImages().FirstOrDefault(IsImageId) is { } id)
                yield return $"Service '{service.Name}' names the image {id} by its ID, which may be that of another stack. Give it a name in a registry.";

            var hosts = service.Ingress.SelectMany(route => route.Hosts.DefaultIfEmpty("*"));
            if (hosts.FirstOrDefault(host => !IsOwnHost(preview, host)) is { } foreign)
                yield return $"Service '{service.Name}' has a route for {foreign}, which is no host of the preview. In {StackPreview.FileName}, give it the host ${{{StackPreview.HostVariable}}}, or NAME-${{{StackPreview.HostVariable}}}.";
        }
    }

    /// <summary>A value that production stores, such as a password, must not be blank in its preview.</summary>
    /// <param name="ofParent">The names of the variables that the parent stores.</param>
    /// <param name="unset">The variables that the preview uses without a default, and lacks.</param>
    public static IEnumerable<string> FindMissingVariables(
        StackPreview preview,
        IEnumerable<string> ofParent,
        IEnumerable<string> unset
    ) =>
        unset
            .Intersect(ofParent)
            .Select(name =>
                $"The variable {name} would be blank, because only {preview.Parent} has a value. Give its previews one: gantry env set -p {preview.Parent} --previews {name}"
            );

    /// <summary>Returns the stack as a preview runs it: it reserves nothing, gives way to other stacks, and has no copies of its data.</summary>
    /// <param name="password">For the routes without a login of their own; null or empty for none.</param>
    public static StackSpec Confine(StackSpec stack, string? password) =>
        stack with
        {
            Services =
            [
                .. stack.Services.Select(service =>
                    service with
                    {
                        Container = Confine(service.Container),
                        Ingress = [.. service.Ingress.Select(route => Protect(route, password))],
                        Backup = null,
                        Standby = null,
                    }
                ),
            ],
        };

    private static IngressRoute Protect(IngressRoute route, string? password)
    {
        if (string.IsNullOrEmpty(password) || route.NeedsPassword() || route.ForwardAuth is not null)
            return route;

        // A salt would change the route at each deploy. A generated password is too long to be found by its hash.
        return route with
        {
            BasicAuthUsers = [$"{StackPreview.UserName}:{HtpasswdSha1.Hash(password)}"],
        };
    }

    // The engine also accepts the beginning of an ID.
    private static bool IsImageId(string image) =>
        image.StartsWith("sha256:", StringComparison.Ordinal)
        || (image.Length >= ShortIdLength && image.All(char.IsAsciiHexDigit));

    private static bool IsOwnHost(StackPreview preview, string host) =>
        host == preview.GetHost()
        || (
            host.EndsWith($"-{preview.GetHost()}", StringComparison.Ordinal) && host.Split('.', 2)[1] == preview.Domain
        );

    private static ContainerSpec Confine(ContainerSpec container) =>
        (
            container with
            {
                Limits = container.Limits with
                {
                    MemoryBytes = container.Limits.MemoryBytes > 0 ? container.Limits.MemoryBytes : DefaultMemoryBytes,
                    Pids = container.Limits.Pids > 0 ? container.Limits.Pids : DefaultProcesses,
                },
                Reservation = ComputeResources.None,
            }
        )
            .WithCpu(cpu => cpu with { Shares = cpu.Shares is > 0 and < MaxCpuShares ? cpu.Shares : MaxCpuShares })
            .WithMemory(memory =>
                memory with
                {
                    OomKillDisable = false,
                    OomScoreAdj = Math.Max(memory.OomScoreAdj, MinOomScoreAdjustment),
                }
            );
}
