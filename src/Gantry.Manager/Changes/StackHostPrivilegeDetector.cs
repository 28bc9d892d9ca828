using System.Globalization;
using Gantry.Model.Images;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>
/// Finds the settings of a stack that give containers access to their node. Such access lets a user become root on the
/// node, so it requires the role operator or an allow rule. The checks read the model and do not depend on the file's
/// syntax. Pure.
/// </summary>
internal static class StackHostPrivilegeDetector
{
    private static readonly string RootRule = $"{PrivilegeField.User}=root";

    /// <returns>One entry for each field that requests access to the host.</returns>
    public static IEnumerable<Privilege> Detect(Snapshot state, StackSpec stack) =>
        [
            .. stack.Services.SelectMany(s => InspectContainer(state, s.Name, s.Container)),
            .. stack.Services.SelectMany(s => InspectCreation(state, s.Name, s.Container)),
            // Ignore the root user of services that this file replaces, so that one deploy can switch a service and its
            // sidecar to another user.
            .. FindNeighbours(state, stack)
                .SelectMany(s =>
                    InspectTasks(state, s)
                        .Where(p =>
                            p.Rule != RootRule || s.Stack != stack.Name || stack.Services.All(own => own.Name != s.Name)
                        )
                ),
            .. stack.Networks.SelectMany(n => InspectNetwork(state, n)),
            .. stack.Networks.SelectMany(n => InspectSubnets(state, stack.Name, n)),
            .. InspectVolumes(stack.Volumes),
            .. stack.Volumes.SelectMany(v => InspectVolume(state, v.Name, v.External)),
        ];

    /// <summary>
    /// Checks one container with the networks and volumes that it uses. A sidecar also has the access of the container
    /// beside it, and so has one whose processes it shares.
    /// </summary>
    public static IEnumerable<Privilege> Detect(Snapshot state, string stack, string service, ContainerSpec container)
    {
        List<Privilege> found = [];
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var name = service; seen.Add(name); )
        {
            found.AddRange(InspectContainer(state, name, container));
            found.AddRange(
                container
                    .Networks.Select(n => state.FindNetwork(n.Network)?.Spec)
                    .OfType<NetworkSpec>()
                    .SelectMany(n => InspectNetwork(state, n))
            );
            found.AddRange(container.GetVolumeNames().SelectMany(v => InspectVolume(state, v)));
            if (container.SidecarOf is { } host && state.FindService(stack, host) is { } beside)
                (name, container) = (host, beside.Container);
        }

        found.AddRange(
            state
                .GetServices(stack)
                .Where(s => !s.IsRemoved && SharesPidNamespace(s, service))
                .SelectMany(s => InspectContainer(state, s.Name, s.Container))
        );
        return found;
    }

    public static IEnumerable<Privilege> Detect(Snapshot state, Service service) =>
        Detect(state, service.Stack, service.Name, service.Container);

    /// <summary>
    /// Finds the privileges needed to create a container. The engine and the runtime run as root; they connect to the
    /// registry and the log destination, and apply the annotations. The container itself gains no access, so a shell in
    /// it needs no allow rule.
    /// </summary>
    public static IEnumerable<Privilege> InspectCreation(Snapshot state, string service, ContainerSpec container) =>
        [
            .. container.Annotations.Keys.Select(key =>
                Privilege.Create($"services.{service}.annotations: {key}", PrivilegeField.Annotations, key)
            ),
            .. container.GetImages().SelectMany(image => InspectImage(state, $"services.{service}.image", image)),
            .. container.Logging is { Driver: not ("json-file" or "local" or "none" or "journald") } logging
                ?
                [
                    CreateDriverPrivilege(
                        PrivilegeField.LoggingDriver,
                        $"services.{service}.logging",
                        logging.Driver,
                        logging.Options
                    ),
                ]
                : (Privilege[])[],
        ];

    /// <summary>
    /// The engine sends requests to an image's registry, and wherever that or its DNS server sends it next: also to
    /// programs that trust their own machine. So a registry is trusted only if it is the default one, or if a service
    /// uses it already.
    /// </summary>
    /// <param name="field">Where the image was named, for the refusal.</param>
    public static IEnumerable<Privilege> InspectImage(Snapshot state, string field, string image)
    {
        var host = ImageReferenceParser.GetRegistryHost(image);
        if (ImageReferenceParser.IsOnLoopbackHost(image))
            return [Privilege.Create($"{field}: registry {host} on the node", PrivilegeField.ImageRegistry, host)];
        return
            host
                is ClusterRegistry.Host
                    or ImageReferenceParser.DefaultHost
                    or $"index.{ImageReferenceParser.DefaultHost}"
            || state.Services.Any(s => !s.IsRemoved && ImageReferenceParser.GetRegistryHost(s.Container.Image) == host)
            ? []
            :
            [
                Privilege.Create(
                    $"{field}: requests from the nodes to {host}, a registry that no service uses yet",
                    PrivilegeField.ImageRegistry,
                    host
                ),
            ];
    }

    /// <summary>
    /// Root in a container is a privilege only where <see cref="ClusterSettings.RunAsNonRoot"/> is set.
    /// </summary>
    /// <param name="user">
    /// The user in the form <c>USER[:GROUP]</c>. Only a numeric ID can be checked, because the image may map any name
    /// to root.
    /// </param>
    public static IEnumerable<Privilege> InspectUser(Snapshot state, string field, string? user) =>
        !state.Settings.RunAsNonRoot
        || (
            user?.Split(':')[0] is { } id
            && id.All(char.IsAsciiDigit)
            && int.TryParse(id, CultureInfo.InvariantCulture, out var number)
            && number > 0
        )
            ? []
            : [new Privilege($"{field}: may be root (this cluster requires a number other than 0)", RootRule)];

    public static IEnumerable<Privilege> InspectVolume(Snapshot state, string volume) =>
        InspectVolume(state, volume, state.FindVolume(volume)?.Spec.External == true);

    /// <summary>Write access to a volume can control what runs in the containers that mount it.</summary>
    public static IEnumerable<Privilege> InspectVolumeUsers(Snapshot state, string volume) =>
        state.Services.Where(s => !s.IsRemoved && MountsAny(s, [volume])).SelectMany(s => InspectTasks(state, s));

    /// <summary>
    /// Returns the privileges that workers may grant the stack's containers after an authorized deploy: those it
    /// requests, and those of earlier revisions, which a rollback may restore.
    /// </summary>
    /// <returns>The <see cref="Privilege.Description"/> of each granted privilege.</returns>
    public static IReadOnlyList<string> GetGrantedPrivileges(Snapshot state, StackSpec stack)
    {
        var earlier = state
            .GetServices(stack.Name)
            .SelectMany(s => state.GetRevisions(s.Id))
            .SelectMany(r => HostPrivilegeDetector.Detect(r.Container))
            .Select(p => p.Description);

        // Before the first deploy by a version that records it, all that runs was checked when it was deployed.
        var known = state.FindStack(stack.Name)?.GrantedAccess;
        return
        [
            .. stack
                .Services.SelectMany(s => HostPrivilegeDetector.Detect(s.Container))
                .Select(p => p.Description)
                .Union(known is null ? earlier : earlier.Intersect(known))
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <returns>
    /// The stack with the volumes and networks that workers must find plain, once somebody with this access has
    /// deployed it.
    /// </returns>
    public static Stack WithPlain(Snapshot state, Stack stack, StackSpec spec, AccessLevel deployer)
    {
        if (deployer >= AccessLevel.Operate)
            return stack with { PlainVolumes = null, PlainNetworks = null };

        // Services that were removed from the file keep running.
        var running = state.GetServices(spec.Name).Select(s => s.Container).ToList();
        return stack with
        {
            PlainVolumes =
            [
                .. spec
                    .Volumes.Where(v =>
                        !HostPrivilegeDetector.HasHostAccess(v) && !InspectVolume(state, v.Name, v.External).Any()
                    )
                    .Select(v => v.Name),
                .. (stack.PlainVolumes ?? [])
                    .Except(spec.Volumes.Select(v => v.Name))
                    .Intersect(running.SelectMany(c => c.GetVolumeNames())),
            ],
            PlainNetworks =
            [
                .. spec.Networks.Where(n => !InspectNetwork(state, n).Any()).Select(n => n.Name),
                .. (stack.PlainNetworks ?? [])
                    .Except(spec.Networks.Select(n => n.Name))
                    .Intersect(running.SelectMany(c => c.Networks).Select(n => n.Network)),
            ],
        };
    }

    // Finds running services that the file's services can access as a sidecar, through a shared PID namespace, or
    // through a volume.
    private static IEnumerable<Service> FindNeighbours(Snapshot state, StackSpec stack)
    {
        var names = stack.Services.Select(s => s.Name).ToHashSet();
        var hosts = stack.Services.Select(s => s.Container.SidecarOf).ToHashSet();
        var volumes = stack.Services.SelectMany(s => s.Container.GetVolumeNames()).ToHashSet();
        var own = state
            .GetServices(stack.Name)
            .Where(s =>
                hosts.Contains(s.Name) || (!names.Contains(s.Name) && names.Any(n => SharesPidNamespace(s, n)))
            );
        var mounting =
            volumes.Count == 0
                ? []
                : state.Services.Where(s =>
                    (s.Stack != stack.Name || !names.Contains(s.Name)) && MountsAny(s, volumes)
                );
        return own.Concat(mounting).Where(s => !s.IsRemoved);
    }

    // Include the revisions of live tasks, because an update may roll back to them.
    private static IEnumerable<Privilege> InspectTasks(Snapshot state, Service service) =>
        state
            .GetTasks(service.Id)
            .Where(t => t.IsLive)
            .Select(t => t.Revision)
            .Distinct()
            .Select(r => state.FindRevision(service.Id, r)?.Container)
            .OfType<ContainerSpec>()
            .Append(service.Container)
            .SelectMany(c => Detect(state, service.Stack, service.Name, c));

    private static bool MountsAny(Service service, IReadOnlyCollection<string> volumes) =>
        service
            .GetVolumes(service.Container)
            .Any(name =>
                volumes.Any(volume =>
                    VolumeNameTemplate.Matches(name, volume) || VolumeNameTemplate.Matches(volume, name)
                )
            );

    private static bool SharesPidNamespace(Service service, string other) =>
        service.Container.Namespaces?.Pid == $"service:{other}";

    // An existing network is used with its current options, so those are checked too. Nodes that are down are skipped:
    // their reports may be outdated, and their workers check the network before using it.
    private static IEnumerable<Privilege> InspectNetwork(Snapshot state, NetworkSpec network) =>
        InspectNetworks([network])
            .Concat(
                InspectExistingNetworks(
                    state
                        .Nodes.Where(n => n.State != NodeState.Down)
                        .SelectMany(n => n.MadeNetworks ?? [])
                        .Where(n => n.Name == network.Name)
                )
            )
            .Concat(network.External ? InspectExternalNetwork(state, network.Name) : [])
            .Distinct();

    // A node sends all its traffic for a network's subnet to the containers there.
    private static IEnumerable<Privilege> InspectSubnets(Snapshot state, string stack, NetworkSpec network)
    {
        var known = state.FindNetwork(network.Name) is { } existing && existing.Stack == stack ? existing.Spec : null;
        return new[] { network.Subnet, network.Ipv6Subnet }
            .Except([known?.Subnet, known?.Ipv6Subnet])
            .OfType<string>()
            .Select(subnet =>
                Privilege.Create($"networks.{network.Name}: subnet {subnet}", PrivilegeField.NetworksSubnet, subnet)
            );
    }

    // An existing volume is mounted with its current options, regardless of the file. This includes volumes of other
    // stacks and of removed stacks.
    private static IEnumerable<VolumeSpec> FindExistingVolumes(Snapshot state, string volume) =>
        state
            .Nodes.SelectMany(n => n.MadeVolumes ?? [])
            .Concat(state.Volumes.Select(v => v.Spec))
            .Where(v => VolumeNameTemplate.Matches(volume, v.Name));

    // Unknown objects could be anything, such as the engine's `host` network or a volume bound to a host folder.
    private static IEnumerable<Privilege> InspectExternalNetwork(Snapshot state, string network) =>
        state.FindNetwork(network) is { Spec.External: false } owned
            ? InspectExistingNetworks([owned.Spec])
            :
            [
                Privilege.Create(
                    $"networks.{network}: not created by Gantry",
                    PrivilegeField.ExternalNetworks,
                    network
                ),
            ];

    private static IEnumerable<Privilege> InspectVolume(Snapshot state, string volume, bool isExternal)
    {
        // It has the state of an engine that runs with access to the node.
        if (ClusterBuild.FindCacheStack(volume) is not null)
            return [Privilege.Create($"volumes.{volume}: a build cache", PrivilegeField.ExternalVolumes, volume)];

        var known = FindExistingVolumes(state, volume).ToList();
        var isForeign =
            state.Nodes.Any(n => n.ForeignVolumes.Any(name => VolumeNameTemplate.Matches(volume, name)))
            || (isExternal && known.TrueForAll(v => v.External));
        return isForeign
            ?
            [
                .. InspectExistingVolumes(known),
                Privilege.Create($"volumes.{volume}: not created by Gantry", PrivilegeField.ExternalVolumes, volume),
            ]
            : InspectExistingVolumes(known);
    }

    private static IEnumerable<Privilege> InspectExistingNetworks(IEnumerable<NetworkSpec> networks) =>
        from network in networks
        from privilege in InspectNetworks([network])
        select HideOptions(
            privilege,
            $"networks.{network.Name}: driver {network.Driver}",
            PrivilegeField.NetworksExisting,
            network.Name
        );

    private static IEnumerable<Privilege> InspectExistingVolumes(IEnumerable<VolumeSpec> volumes) =>
        from volume in volumes
        from privilege in InspectVolumes([volume])
        select HideOptions(
            privilege,
            $"volumes.{volume.Name}: driver {volume.Driver}",
            PrivilegeField.VolumesExisting,
            volume.Name
        );

    // The caller has not sent the options of an existing object, and they may contain a password.
    private static Privilege HideOptions(Privilege privilege, string subject, PrivilegeField field, string name) =>
        Privilege.Create($"{subject} with its existing options", field, name) with
        {
            HiddenRule = privilege.Rule,
        };

    private static IEnumerable<Privilege> InspectNetworks(IEnumerable<NetworkSpec> networks) =>
        networks
            .Where(HostPrivilegeDetector.HasHostAccess)
            .Select(n =>
                CreateDriverPrivilege(PrivilegeField.NetworksDriver, $"networks.{n.Name}", n.Driver, n.Options)
            );

    private static IEnumerable<Privilege> InspectVolumes(IEnumerable<VolumeSpec> volumes) =>
        volumes
            .Where(HostPrivilegeDetector.HasHostAccess)
            .Select(v => CreateDriverPrivilege(PrivilegeField.VolumesDriver, $"volumes.{v.Name}", v.Driver, v.Options))
            .Distinct();

    private static IEnumerable<Privilege> InspectContainer(Snapshot state, string service, ContainerSpec container) =>
        HostPrivilegeDetector
            .Detect(container)
            .Concat(state.Settings.RunAsNonRoot ? InspectRootUser(state, container) : [])
            .Select(p => p with { Description = $"services.{service}.{p.Description}" });

    // Without no-new-privileges, a set-user-ID program of the image makes any user root.
    private static IEnumerable<Privilege> InspectRootUser(Snapshot state, ContainerSpec container) =>
        [
            .. InspectUser(state, "user", container.User),
            .. container.PreStart.SelectMany(step => InspectUser(state, "pre_start.user", step.Process.User)),
            .. container
                .PostStart.Where(h => h.User is not null)
                .SelectMany(h => InspectUser(state, "post_start.user", h.User)),
            .. container
                .PreStop.Where(h => h.User is not null)
                .SelectMany(h => InspectUser(state, "pre_stop.user", h.User)),
            .. container.SecurityOpt.LastOrDefault(o => o.StartsWith("no-new-privileges", StringComparison.Ordinal))
                is "no-new-privileges"
                    or "no-new-privileges:true"
                    or "no-new-privileges=true"
                ? (Privilege[])[]
                : [new Privilege("security_opt: may become root (this cluster requires no-new-privileges)", RootRule)],
        ];

    private static Privilege CreateDriverPrivilege(
        PrivilegeField ruleField,
        string field,
        string driver,
        IReadOnlyDictionary<string, string> options
    )
    {
        List<string> pairs = [.. options.OrderBy(o => o.Key, StringComparer.Ordinal).Select(o => $"{o.Key}={o.Value}")];
        return Privilege.Create(
            $"{field}: driver {driver}{(pairs.Count > 0 ? $" with {string.Join(", ", pairs)}" : "")}",
            ruleField,
            string.Join(';', [driver, .. pairs])
        );
    }
}
