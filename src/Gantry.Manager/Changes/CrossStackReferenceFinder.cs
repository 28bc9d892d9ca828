using Gantry.Model.Images;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>
/// Finds references to resources of other stacks, so that a stack-scoped role cannot reach another stack's data. Pure.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>What exists belongs to the stack that is recorded with it, whatever its name.</item>
/// <item>A free name belongs to the stack with the longest name that it begins with, before an underscore.</item>
/// <item>An external volume or network always counts as a reference.</item>
/// <item>A stack keeps the names, hosts and certificates that it was deployed with.</item>
/// </list>
/// </remarks>
internal static class CrossStackReferenceFinder
{
    /// <returns>One entry for each such field.</returns>
    public static IEnumerable<Privilege> Find(Snapshot state, StackSpec stack) =>
        [
            .. FindNetworks(state, stack),
            .. FindVolumes(state, stack),
            .. stack.Services.SelectMany(service => FindGrants(state, stack.Name, service)),
            .. stack.Services.SelectMany(service => FindPasswordFiles(state, stack.Name, service)),
            .. stack.Services.SelectMany(service =>
                service.Container.GetImages().SelectMany(image => InspectImage(stack.Name, service.Name, image))
            ),
            .. FindNewNames(state, stack),
            .. FindNewRoutes(state, stack),
            .. FindIngressPorts(state, stack),
        ];

    /// <summary>Finds the ports that the stack would newly take from the ingress, and so from the routes of other stacks.</summary>
    public static IEnumerable<Privilege> FindIngressPorts(Snapshot state, StackSpec stack)
    {
        var known = GetIngressPorts(state.GetServices(stack.Name).Where(s => !s.IsRemoved).Select(s => s.Spec));
        return from port in GetIngressPorts(stack.Services).Except(known)
            where state.Stacks.Any(other => other.Name != stack.Name && GetCurrentRoutes(state, other.Name).Count > 0)
            select Privilege.Create(
                $"ports: {port} is taken from the ingress, where other stacks have routes",
                PrivilegeField.IngressHost,
                "*"
            );
    }

    /// <summary>Finds the references that a service would gain by returning to an earlier spec.</summary>
    public static IEnumerable<Privilege> FindRegained(Snapshot state, Service service, ServiceSpec earlier) =>
        Find(state, new StackSpec(service.Stack, [earlier], [], []))
            .Except(Find(state, new StackSpec(service.Stack, [service.Spec], [], [])));

    /// <summary>Whoever runs an image can read it, so one below another stack's name in the registry counts too.</summary>
    public static IEnumerable<Privilege> InspectImage(string stack, string service, string image)
    {
        if (!ClusterRegistry.Contains(image))
            return [];
        var repository = ClusterRegistry.Parse(image).Repository;
        if (ClusterRegistry.GetStack(repository) == stack)
            return [];
        return [Privilege.Create($"services.{service}.image: {image}", PrivilegeField.ExternalImages, repository)];
    }

    /// <summary>Whether the secret or config is the stack's own, or would be if it were created.</summary>
    public static bool BelongsTo(Snapshot state, string stack, SecretKind kind, string name) =>
        state.FindSecret(kind, name) is { } existing ? existing.Stack == stack : IsOwnName(state, stack, name);

    private static IEnumerable<Privilege> FindNetworks(Snapshot state, StackSpec stack)
    {
        foreach (var network in stack.Networks)
        {
            if (network.External)
                yield return CreateForNetwork(network.Name, "external");
            else if (state.FindNetwork(network.Name) is { } existing && existing.Stack != stack.Name)
                yield return CreateForNetwork(network.Name, "exists already");
        }
    }

    private static IEnumerable<Privilege> FindVolumes(Snapshot state, StackSpec stack)
    {
        foreach (var volume in stack.Volumes)
        {
            if (volume.External)
                yield return CreateForVolume(volume.Name, "external");
            else if (HasDataOfOthers(state, stack.Name, volume.Name))
                yield return CreateForVolume(volume.Name, "exists already");
        }
    }

    private static IEnumerable<Privilege> FindGrants(Snapshot state, string stack, ServiceSpec service)
    {
        foreach (var kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config])
        {
            var field = kind == SecretKind.Secret ? PrivilegeField.ExternalSecrets : PrivilegeField.ExternalConfigs;
            foreach (var name in service.Container.GetGrants(kind).Select(grant => grant.Source))
            {
                if (!BelongsTo(state, stack, kind, name))
                    yield return Privilege.Create(
                        $"services.{service.Name}.{SecretKindNames.Format(kind)}s: {name}",
                        field,
                        name
                    );
            }
        }
    }

    private static IEnumerable<Privilege> FindPasswordFiles(Snapshot state, string stack, ServiceSpec service)
    {
        foreach (var secret in service.Ingress.Select(route => route.BasicAuth).OfType<string>())
        {
            if (!BelongsTo(state, stack, SecretKind.Secret, secret))
                yield return Privilege.Create(
                    $"services.{service.Name}.x-gantry.ingress.basic_auth: {secret}",
                    PrivilegeField.ExternalSecrets,
                    secret
                );
        }
    }

    /// <summary>Finds the names of others that the stack would take for the first time.</summary>
    private static IEnumerable<Privilege> FindNewNames(Snapshot state, StackSpec stack)
    {
        var deployed = FindDeployed(state, stack.Name);
        var networks = GetCreatedNames(stack.Networks).Except(GetCreatedNames(deployed?.Networks ?? []));
        foreach (var name in networks.Where(name => !IsOwnName(state, stack.Name, name)))
            yield return CreateForNetwork(name, "not named after the stack");
        var volumes = GetCreatedNames(stack.Volumes).Except(GetCreatedNames(deployed?.Volumes ?? []));
        foreach (var name in volumes.Where(name => !IsOwnName(state, stack.Name, name)))
            yield return CreateForVolume(name, "not named after the stack");
    }

    /// <summary>Finds the hosts and certificates of others that the stack would use for the first time.</summary>
    private static IEnumerable<Privilege> FindNewRoutes(Snapshot state, StackSpec stack)
    {
        var routes = GetRoutes(stack.Services);
        var known = GetCurrentRoutes(state, stack.Name);
        var foreignHosts = state
            .Stacks.Where(other => other.Name != stack.Name)
            .SelectMany(other => GetCurrentRoutes(state, other.Name))
            .Select(route => route.Host);
        foreach (var host in routes.Select(route => route.Host).Except(known.Select(route => route.Host)))
        {
            if (foreignHosts.Any(other => Covers(other, host) || Covers(host, other)))
                yield return Privilege.Create(
                    $"x-gantry.ingress: host {host} overlaps a route of another stack",
                    PrivilegeField.IngressHost,
                    host
                );
        }

        foreach (var tls in routes.Except(known).Select(route => route.Tls).OfType<string>())
        {
            if (tls is not (IngressTlsKeywords.Auto or IngressTlsKeywords.Internal))
                yield return Privilege.Create($"x-gantry.ingress.tls: {tls}", PrivilegeField.ExternalCertificates, tls);
        }
    }

    private static IEnumerable<int> GetIngressPorts(IEnumerable<ServiceSpec> services) =>
        from service in services
        from port in service.GetAllPorts()
        where port.Protocol == "tcp"
        from number in (int[])[80, 443]
        where port.Published == number || (port.ChosenFrom?.First <= number && number <= port.ChosenFrom?.Last)
        select number;

    private static IEnumerable<string> GetCreatedNames(IEnumerable<NetworkSpec> networks) =>
        networks.Where(network => !network.External).Select(network => network.Name);

    private static IEnumerable<string> GetCreatedNames(IEnumerable<VolumeSpec> volumes) =>
        volumes.Where(volume => !volume.External).Select(volume => volume.Name);

    private static Privilege CreateForNetwork(string name, string reason) =>
        Privilege.Create($"networks.{name}: {reason}", PrivilegeField.ExternalNetworks, name);

    private static Privilege CreateForVolume(string name, string reason) =>
        Privilege.Create($"volumes.{name}: {reason}", PrivilegeField.ExternalVolumes, name);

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
    private static bool IsOwnName(Snapshot state, string stack, string name)
    {
        if (!name.StartsWith($"{stack}_", StringComparison.Ordinal))
            return false;
        for (var end = stack.Length + 1; end < name.Length; end++)
        {
            var longerPrefix = name[..end];
            if (name[end] == '_' && state.Stacks.Any(other => VolumeNameTemplate.Matches(longerPrefix, other.Name)))
                return false;
        }

        return true;
    }

    // A volume that exists on a node is used as it is.
    private static bool HasDataOfOthers(Snapshot state, string stack, string volume)
    {
        if (state.FindVolume(volume)?.Stack == stack)
            return false;
        var createdByHand = state.Nodes.SelectMany(node => node.ForeignVolumes);
        if (createdByHand.Any(name => VolumeNameTemplate.Matches(volume, name)))
            return true;
        var createdByGantry = state.Nodes.SelectMany(node => node.MadeVolumes ?? []);
        return createdByGantry.Any(made => VolumeNameTemplate.Matches(volume, made.Name) && !IsLeftBy(stack, made));
    }

    // The name alone is ambiguous: shop_backup_data may belong to shop or to shop_backup. It counts only for volumes
    // without the label.
    private static bool IsLeftBy(string stack, VolumeSpec actual) =>
        actual.Stack is { } owner ? owner == stack : actual.Name.StartsWith($"{stack}_", StringComparison.Ordinal);
}
