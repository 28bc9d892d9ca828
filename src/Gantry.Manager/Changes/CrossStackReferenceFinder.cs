using Gantry.Manager.State;
using Gantry.Model.Images;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Changes;

/// <summary>
/// Finds references to resources of other stacks, so that a stack-scoped role cannot reach another stack's data. Pure.
/// </summary>
internal static class CrossStackReferenceFinder
{
    /// <returns>One entry for each such field.</returns>
    public static IEnumerable<Privilege> Find(Snapshot state, StackSpec stack) =>
        [
            .. stack
                .Networks.Where(n => n.External)
                .Select(n => Privilege.Create($"networks.{n.Name}: external", PrivilegeField.ExternalNetworks, n.Name)),
            .. stack
                .Networks.Where(n =>
                    !n.External && state.FindNetwork(n.Name) is { } existing && existing.Stack != stack.Name
                )
                .Select(n =>
                    Privilege.Create($"networks.{n.Name}: exists already", PrivilegeField.ExternalNetworks, n.Name)
                ),
            .. stack
                .Volumes.Where(v => v.External)
                .Select(v => Privilege.Create($"volumes.{v.Name}: external", PrivilegeField.ExternalVolumes, v.Name)),
            .. stack
                .Volumes.Where(v => !v.External && IsOfOthers(state, stack.Name, v.Name))
                .Select(v =>
                    Privilege.Create($"volumes.{v.Name}: exists already", PrivilegeField.ExternalVolumes, v.Name)
                ),
            .. from service in stack.Services
            from kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config]
            from grant in service.Container.GetGrants(kind)
            where !BelongsTo(state, stack.Name, kind, grant.Source)
            select Privilege.Create(
                $"services.{service.Name}.{SecretKindNames.Format(kind)}s: {grant.Source}",
                kind == SecretKind.Secret ? PrivilegeField.ExternalSecrets : PrivilegeField.ExternalConfigs,
                grant.Source
            ),
            .. from service in stack.Services
            from secret in service.Ingress.Select(r => r.BasicAuth).OfType<string>()
            where !BelongsTo(state, stack.Name, SecretKind.Secret, secret)
            select Privilege.Create(
                $"services.{service.Name}.x-gantry.ingress.basic_auth: {secret}",
                PrivilegeField.ExternalSecrets,
                secret
            ),
            .. from service in stack.Services
            from image in service.Container.GetImages()
            from privilege in InspectImage(stack.Name, service.Name, image)
            select privilege,
            .. FindNewClaims(state, stack),
        ];

    /// <summary>Finds the references that a service would gain by returning to an earlier spec.</summary>
    public static IEnumerable<Privilege> FindRegained(Snapshot state, Service service, ServiceSpec earlier) =>
        Find(state, new StackSpec(service.Stack, [earlier], [], []))
            .Except(Find(state, new StackSpec(service.Stack, [service.Spec], [], [])));

    /// <summary>Whoever runs an image can read it, so one below another stack's name in the registry counts too.</summary>
    public static IEnumerable<Privilege> InspectImage(string stack, string service, string image) =>
        ClusterRegistry.Contains(image)
        && ClusterRegistry.Parse(image).Repository is var repository
        && ClusterRegistry.GetStack(repository) != stack
            ? [Privilege.Create($"services.{service}.image: {image}", PrivilegeField.ExternalImages, repository)]
            : [];

    /// <summary>Finds the names, hosts and certificates of others that the stack would use for the first time.</summary>
    private static IEnumerable<Privilege> FindNewClaims(Snapshot state, StackSpec stack)
    {
        var deployed = FindDeployed(state, stack.Name);
        var (routes, known) = (GetRoutes(stack.Services), GetCurrentRoutes(state, stack.Name));
        var foreignHosts = state
            .Stacks.Where(other => other.Name != stack.Name)
            .SelectMany(other => GetCurrentRoutes(state, other.Name))
            .Select(route => route.Host);
        return
        [
            .. from network in stack.Networks
            where !network.External && !IsOwnName(state, stack.Name, network.Name)
            where deployed?.Networks.Any(n => n.Name == network.Name && !n.External) != true
            select Privilege.Create(
                $"networks.{network.Name}: not named after the stack",
                PrivilegeField.ExternalNetworks,
                network.Name
            ),
            .. from volume in stack.Volumes
            where !volume.External && !IsOwnName(state, stack.Name, volume.Name)
            where deployed?.Volumes.Any(v => v.Name == volume.Name && !v.External) != true
            select Privilege.Create(
                $"volumes.{volume.Name}: not named after the stack",
                PrivilegeField.ExternalVolumes,
                volume.Name
            ),
            .. from host in routes.Select(route => route.Host).Except(known.Select(route => route.Host))
            where foreignHosts.Any(other => Covers(other, host) || Covers(host, other))
            select Privilege.Create(
                $"x-gantry.ingress: host {host} overlaps a route of another stack",
                PrivilegeField.IngressHost,
                host
            ),
            .. from route in routes.Except(known)
            where route.Tls is not (null or IngressTlsKeywords.Auto or IngressTlsKeywords.Internal)
            select Privilege.Create(
                $"x-gantry.ingress.tls: {route.Tls}",
                PrivilegeField.ExternalCertificates,
                route.Tls!
            ),
        ];
    }

    private static StackRevision? FindDeployed(Snapshot state, string name) =>
        state.FindStack(name) is { IsRemoved: false } stack ? state.FindStackRevision(name, stack.Revision) : null;

    // A service can differ from the newest file: after its rollback, or if it was not pruned.
    private static List<(string Host, string? Tls)> GetCurrentRoutes(Snapshot state, string stack) =>
        GetRoutes([
            .. FindDeployed(state, stack)?.Services ?? [],
            .. state.GetServices(stack).Where(service => !service.IsRemoved).Select(service => service.Spec),
        ]);

    private static List<(string Host, string? Tls)> GetRoutes(IEnumerable<ServiceSpec> services) =>
        [
            .. from route in services.SelectMany(service => service.Ingress)
            from host in route.Hosts.DefaultIfEmpty("*")
            select (host, route.Tls),
        ];

    // The exact host takes requests from the pattern, and the pattern gets the paths that the exact host has no route for.
    private static bool Covers(string pattern, string host) =>
        pattern == "*" || (pattern != host && host.Split('.', 2) is [_, var domain] && pattern == $"*.{domain}");

    // A stack that could take any free name would get what another stack, or an administrator, later stores under it.
    private static bool IsOwnName(Snapshot state, string stack, string name) =>
        name.StartsWith($"{stack}_", StringComparison.Ordinal)
        && !Enumerable
            .Range(stack.Length + 1, name.Length - stack.Length - 1)
            .Any(end =>
                name[end] == '_' && state.Stacks.Any(other => VolumeNameTemplate.Matches(name[..end], other.Name))
            );

    private static bool BelongsTo(Snapshot state, string stack, SecretKind kind, string name) =>
        state.FindSecret(kind, name) is { } existing ? existing.Stack == stack : IsOwnName(state, stack, name);

    // A volume that exists is used as it is.
    private static bool IsOfOthers(Snapshot state, string stack, string volume) =>
        state.FindVolume(volume)?.Stack != stack
        && state.Nodes.Any(n =>
            n.ForeignVolumes.Any(name => VolumeNameTemplate.Matches(volume, name))
            || n.MadeVolumes?.Any(m => VolumeNameTemplate.Matches(volume, m.Name) && !IsLeftBy(stack, m)) == true
        );

    // The name alone is ambiguous: shop_backup_data may belong to shop or to shop_backup. It counts only for volumes
    // without the label.
    private static bool IsLeftBy(string stack, VolumeSpec actual) =>
        actual.Stack is { } owner ? owner == stack : actual.Name.StartsWith($"{stack}_", StringComparison.Ordinal);
}
