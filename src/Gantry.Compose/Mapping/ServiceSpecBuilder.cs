using System.Collections.ObjectModel;
using System.Net;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Networks;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Builds the service from its draft: resolves what depends on several keys, and checks keys against each other.
/// </summary>
/// <param name="all">Every service of the file.</param>
/// <param name="active">The services whose profiles are active.</param>
internal sealed class ServiceSpecBuilder(
    ServiceDeclaration declaration,
    IReadOnlyDictionary<string, ServiceDeclaration> all,
    IReadOnlyDictionary<string, ServiceDeclaration> active
)
{
    private readonly ComposeProblemCollector _problems = declaration.Scope.Log;

    // The service whose anonymous volumes this service mounts. They exist only on the node of that service's task.
    private (string From, SourcePosition At)? _unnamedFrom;

    private ServiceMode Mode => JobPolicyMapper.ResolveMode(declaration);

    public ServiceSpec Build()
    {
        var (limits, reservation) = ResolveResources();
        KernelTuningMapper.Check(declaration, limits);
        if (declaration.NetworkMode is { IsEmptyText: false } mode)
            CheckNetworkMode(mode);
        CheckSingular();
        CheckRelease();
        var mounts = BuildMounts();
        var container = declaration.Container with
        {
            Hostname = declaration.Container.Hostname is { } hostname
                ? SwarmTemplateValidator.FillLabels(hostname, declaration, $"{declaration.Value.Path}.hostname")
                : null,
            Environment = BuildEnvironment(),
            Labels = BuildLabels(),
            Dns = BuildDnsSettings(),
            Logging = declaration.Container.Logging ?? LogDriverConfig.Default,
            Mounts = mounts,
            VolumesFrom = _unnamedFrom?.From,
            Namespaces = new SidecarMapper(declaration, active).BuildNamespaces(),
            Secrets = MarkTemplates(
                [
                    .. declaration
                        .Container.Secrets.Select(WithSecretPermissions)
                        .Concat(declaration.GetSecretVariables().OrderBy(s => s.Target, StringComparer.Ordinal))
                        .Select(WithDriver),
                ],
                declaration.Scope.DeclaredSecrets.Values.Where(s => s.TemplateDriver is not null).Select(s => s.Name)
            ),
            Configs = MarkTemplates(
                [.. declaration.Container.Configs.Select(WithConfigPermissions)],
                declaration.Scope.DeclaredConfigs.Values.Where(c => c.TemplateDriver is not null).Select(c => c.Name)
            ),
            Networks = BuildNetworks(),
            Limits = limits,
            Reservation = reservation,
            HostPorts = [.. BuildPorts().Where(p => p.Mode is PublishMode.Host)],
        };
        EnvironmentVariableMapper.CheckSecrets(declaration, container);
        new SidecarMapper(declaration, active).Check(container, _unnamedFrom?.At);
        var spec = new ServiceSpec(declaration.Name, WithDefaultImage(container), Mode, ResolveReplicas())
        {
            Build = declaration.Build is { } build ? build with { IsOnlySource = container.Image.Length == 0 } : null,
            EndpointMode = declaration.EndpointMode,
            Update = declaration.Update,
            Rollback = declaration.Rollback,
            Release = declaration.Release,
            Restart = ResolveRestartPolicy(),
            Placement = new AffinityResolver(declaration, all, active).BuildPlacement() with
            {
                SharedFolders = HostFolderMapper.Resolve(declaration.SharedFolders, mounts),
                LocalFolders = HostFolderMapper.Resolve(declaration.LocalFolders, mounts),
            },
            Ports = [.. BuildPorts().Where(p => p.Mode is not PublishMode.Host)],
            Ingress = IngressRouteMapper.Complete(
                declaration,
                BuildPorts(),
                IngressLabelMapper.MergeLabels(container.Labels, declaration.DeployLabels)
            ),
            DependsOn = DependsOnResolver.Resolve(declaration, all, active),
            GenericResources = declaration.GenericResources,
            NodeLoss = declaration.NodeLoss,
            Job = declaration.Job?.Settings,
            Cron = declaration.Cron,
            Backup = VolumeBackupPolicyMapper.Complete(declaration, container, Mode),
            Standby = StandbyPolicyMapper.Complete(declaration, Mode),
            ContainerName = declaration.ContainerName?.Value,
            Links = [.. declaration.Links.Select(l => l.Link).Where(l => active.ContainsKey(l.Service))],
            Labels = declaration.DeployLabels,
            ImageUpdate = declaration.ImageUpdate,
            Autoscale = declaration.Autoscale?.Value,
        };
        AutoscalePolicyMapper.Check(declaration, spec, active.Values);
        return spec;
    }

    private RestartPolicy ResolveRestartPolicy() =>
        Mode.IsJob
            ? JobPolicyMapper.ResolveRestartPolicy(declaration)
            : declaration.DeployRestart
                ?? declaration.Restart
                ?? (declaration.IsAwaited ? new RestartPolicy(RestartCondition.OnFailure) : RestartPolicy.Default);

    // Compose's default name for an image that the file does not name.
    private ContainerSpec WithDefaultImage(ContainerSpec container)
    {
        if (declaration.Build is null || container.Image.Length > 0)
            return container;

        // A service may have a name that no image can have, such as "web_".
        var name = $"{declaration.Scope.StackName}-{declaration.Name}".ToLowerInvariant();
        return container with
        {
            Image = ClusterRegistry.IsRepository(name) ? name : $"gantry-{StableHash.ComputeSha256Hex(name)[..12]}",
        };
    }

    private SortedDictionary<string, string> BuildEnvironment()
    {
        var environment = new SortedDictionary<string, string>(declaration.FileEnvironment, StringComparer.Ordinal);
        foreach (var (name, value) in declaration.Environment)
        {
            if (value is not null)
                environment[name] = value;
            else if (declaration.Scope.Bundle.Variables.TryGetValue(name, out var inherited))
                environment[name] = inherited;
            else
                environment.Remove(name);
            if (value is null && environment.GetValueOrDefault(name) is null or "")
                declaration.Scope.Log.AddBlankVariable(name);
        }

        foreach (var (name, text) in environment.ToList())
        {
            var path = $"{declaration.Value.Path}.environment.{name}";
            if (!declaration.Environment.TryGetValue(name, out var rawText) || rawText != text)
                SwarmTemplateValidator.Check(text, declaration.Value, path);
            environment[name] = SwarmTemplateValidator.FillLabels(text, declaration, path);
        }

        return environment;
    }

    private IReadOnlyDictionary<string, string> BuildLabels()
    {
        if (declaration.FileLabels.Count == 0)
            return declaration.Container.Labels;
        var labels = new SortedDictionary<string, string>(declaration.FileLabels, StringComparer.Ordinal);
        foreach (var (name, value) in declaration.Container.Labels)
            labels[name] = value;
        return labels;
    }

    private List<Mount> BuildMounts()
    {
        var targets = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (mount, position) in declaration.Mounts)
        {
            if (!targets.Add(mount.Target))
                _problems.AddError(
                    position,
                    "duplicate_target",
                    $"{declaration.Value.Path} has two mounts at {ComposeProblemCollector.Quote(mount.Target)}.",
                    "Remove one of them."
                );
        }

        List<Mount> taken = declaration.ApiSocket is { } socket ? [socket] : [];
        CollectMounts(declaration, readOnly: false, taken, [declaration.Name]);
        return
        [
            .. declaration
                .Mounts.Select(m => m.Mount)
                .Concat(taken.Where(m => targets.Add(m.Target)))
                .Select(WithLabels),
        ];
    }

    private Mount WithLabels(Mount mount) =>
        mount switch
        {
            { Type: MountType.Bind, Source: { } source } => mount with
            {
                Source = SwarmTemplateValidator.FillLabels(source, declaration, $"{declaration.Value.Path}.volumes"),
            },
            { Type: MountType.Volume, Source: { } source } => mount with
            {
                Source = VolumeNameMapper.Expand(source, declaration),
            },
            _ => mount,
        };

    // The service's own mounts take precedence, then those of the last service in the list. Cycles are reported as
    // cycles of depends_on.
    private void CollectMounts(ServiceDeclaration from, bool readOnly, List<Mount> taken, HashSet<string> seen)
    {
        foreach (var (name, onlyRead, position) in Enumerable.Reverse(from.VolumesFrom))
        {
            if (!active.TryGetValue(name, out var other) || !seen.Add(name))
                continue;
            foreach (var (mount, _) in other.Mounts)
            {
                if (mount is not { Type: MountType.Volume, Source: null })
                    taken.Add(mount with { ReadOnly = mount.ReadOnly || readOnly || onlyRead });
                else if (from == declaration)
                    _unnamedFrom = (onlyRead ? $"{name}:ro" : name, position);
            }

            CollectMounts(other, readOnly || onlyRead, taken, seen);
        }
    }

    private SecretOrConfigMount WithSecretPermissions(SecretOrConfigMount mount) =>
        SecretFilePermissions.Apply(
            mount,
            declaration
                .Scope.DeclaredSecrets.Values.FirstOrDefault(s => s.Name == mount.Source && s.Variable is null)
                ?.File,
            declaration
        );

    private SecretOrConfigMount WithConfigPermissions(SecretOrConfigMount mount) =>
        SecretFilePermissions.Apply(
            mount,
            declaration.Scope.DeclaredConfigs.Values.FirstOrDefault(c => c.Name == mount.Source)?.File,
            declaration
        );

    private SecretOrConfigMount WithDriver(SecretOrConfigMount mount)
    {
        if (
            declaration.Scope.DeclaredSecrets.Values.FirstOrDefault(s => s.Name == mount.Source)
            is not { Driver: { } driver } secret
        )
            return mount;
        var labels = new SortedDictionary<string, string>(secret.Labels.ToDictionary(), StringComparer.Ordinal);
        foreach (var (key, value) in secret.DriverOptions ?? ReadOnlyDictionary<string, string>.Empty)
            labels[key] = value;
        return mount with { Driver = new SecretDriver(driver, labels, SwarmTemplateValidator.GetLabels(declaration)) };
    }

    private List<SecretOrConfigMount> MarkTemplates(
        IReadOnlyList<SecretOrConfigMount> mounts,
        IEnumerable<string> templates
    )
    {
        var names = templates.ToHashSet();
        return
        [
            .. mounts.Select(g =>
                names.Contains(g.Source) ? g with { TemplateLabels = SwarmTemplateValidator.GetLabels(declaration) } : g
            ),
        ];
    }

    private bool HasNetworkMode => declaration.NetworkMode is { IsEmptyText: false };

    private bool IsOffNetworks => declaration.Container.Namespaces?.Network is "host" or "none";

    // In the host's network, the process itself chooses the ports on which it listens; without a network nobody can
    // reach it.
    private List<PublishedPort> BuildPorts() => IsOffNetworks ? [] : declaration.Ports;

    private void CheckNetworkMode(YamlValue mode)
    {
        if (declaration.Networks is { Count: > 0 })
            mode.ReportError(
                "conflict",
                $"{declaration.Value.Path} has both network_mode and networks.",
                "Keep one of them."
            );
        if (IsOffNetworks && declaration.Ports.Count > 0)
            _problems.Warn(
                mode.Position,
                "no_effect",
                $"{declaration.Value.Path}.ports has no effect with network_mode {mode.Shown}.",
                "Remove `ports`. With `network_mode: host`, the ports that the container listens on are reachable without it."
            );
        if (IsOffNetworks && declaration.Container.MacAddress is not null)
            mode.ReportError(
                "conflict",
                $"{declaration.Value.Path} has a mac_address, but with network_mode {mode.Shown} it has no network interface.",
                "Remove one of them."
            );
    }

    // On a cluster network, our DNS server on the node queries these servers for the container.
    private ContainerDnsSettings? BuildDnsSettings()
    {
        if (declaration.Container.Dns is not { } dns || HasNetworkMode)
            return declaration.Container.Dns;
        var own = dns.Servers.Where(s => NetworkSubnetCalculator.IsLoopback(IPAddress.Parse(s))).ToList();
        foreach (var server in own)
            _problems.Warn(
                declaration.Value.Position,
                "no_effect",
                $"{declaration.Value.Path}.dns contains {server}, a loopback address: it refers to the container itself and is ignored.",
                "Use a DNS server that the node can reach, or remove the address."
            );
        var rest = dns with { Servers = [.. dns.Servers.Except(own)] };
        return rest is { Servers.Count: 0, Search.Count: 0, Options.Count: 0 } ? null : rest;
    }

    private void CheckRelease()
    {
        if (declaration.Release is not { Strategy: not ReleaseStrategy.Rolling and var strategy })
            return;
        var path = $"{declaration.Value.Path}.x-gantry.release";
        if (declaration.Mode is not ServiceMode.Replicated)
            declaration.Value.ReportError(
                "bad_release",
                $"{path}: the strategy {RolloutPolicyMapper.FormatStrategy(strategy)} needs a replicated service.",
                "Remove the strategy."
            );
        else if (
            strategy == ReleaseStrategy.BlueGreen
            && (
                declaration.Update?.Order == UpdateOrder.StopFirst
                || BuildPorts().Any(p => p.Mode is PublishMode.Host && p.Published > 0)
            )
        )
            declaration.Value.ReportError(
                "bad_release",
                $"{path}: blue-green runs the old and the new tasks at the same time, which is not possible with a fixed host port or `order: stop-first`.",
                "Remove one of them."
            );
    }

    private void CheckSingular()
    {
        if (
            declaration.Container is { Namespaces.Uts: "host" } container
            && (container.Hostname ?? container.Domainname) is not null
        )
            declaration.Value.ReportError(
                "conflict",
                $"{declaration.Value.Path} has a hostname or domainname, but with `uts: host` the container uses the names of the node.",
                "Remove one of them."
            );
        if (declaration.ContainerName is { } name && ResolveReplicas() > 1)
            _problems.AddError(
                name.At,
                "conflict",
                $"{declaration.Value.Path} has a container_name and {ResolveReplicas()} replicas, but only one container can have the name.",
                "Remove container_name, or use one replica."
            );
        var first = declaration.Networks?.Select(n => n.Attachment).MaxBy(a => a.Priority);
        if (declaration.Container.MacAddress is { } mac && first?.MacAddress is { } other && mac != other)
            declaration.Value.ReportError(
                "conflict",
                $"{declaration.Value.Path} has two different values for mac_address: one on the service, and one on its first network.",
                "Keep one of them."
            );
    }

    private List<NetworkAttachment> BuildNetworks()
    {
        var scope = declaration.Scope;
        if (HasNetworkMode)
            return [];
        if (declaration.Networks is not { Count: > 0 } written)
        {
            var name = scope.Networks.TryGetValue(DeclaredStackResources.DefaultNetwork, out var declared)
                ? declared.Name
                : scope.GetFullName(DeclaredStackResources.DefaultNetwork);
            return [new NetworkAttachment(name, [])];
        }

        var attachments = new List<NetworkAttachment>();
        foreach (var (key, attachment, position) in written)
        {
            if (scope.Networks.TryGetValue(key, out var network))
                attachments.Add(attachment with { Network = network.Name });
            else if (key == DeclaredStackResources.DefaultNetwork)
                attachments.Add(attachment with { Network = scope.GetFullName(key) });
            else
                ReportUndefinedNetwork(key, position);
            if (
                (attachment.Ipv4Address ?? attachment.Ipv6Address ?? attachment.MacAddress) is not null
                && ResolveReplicas() > 1
            )
                _problems.AddError(
                    position,
                    "address_conflict",
                    $"{declaration.Value.Path} has a fixed address on {ComposeProblemCollector.Quote(key)} and {ResolveReplicas()} replicas, but only one replica can have this address.",
                    "Remove the address, or use one replica."
                );
        }

        return [.. attachments.OrderByDescending(a => a.Priority).GroupBy(a => a.Network).Select(MergeAttachments)];
    }

    // Two keys of the file may name the same network, which a container can join only once.
    private NetworkAttachment MergeAttachments(IGrouping<string, NetworkAttachment> group)
    {
        if (group.Count() == 1)
            return group.First();
        var configured = group
            .Where(a =>
                a
                    is not {
                        Ipv4Address: null,
                        Ipv6Address: null,
                        MacAddress: null,
                        InterfaceName: null,
                        GatewayPriority: null,
                        LinkLocalIps.Count: 0,
                        DriverOptions.Count: 0,
                    }
            )
            .ToList();
        if (configured.Count > 1)
            declaration.Value.ReportError(
                "conflict",
                $"{declaration.Value.Path} joins the network {ComposeProblemCollector.Quote(group.Key)} twice, each time with settings of its own.",
                "Keep one of them."
            );
        return (configured.FirstOrDefault() ?? group.First()) with
        {
            Aliases = [.. group.SelectMany(a => a.Aliases).Distinct()],
            Priority = group.First().Priority,
        };
    }

    private void ReportUndefinedNetwork(string key, SourcePosition position)
    {
        var suggestion = SpellingAdvisor.FindNearest(key, declaration.Scope.Networks.Keys);
        _problems.AddError(
            position,
            "undefined_network",
            $"{declaration.Value.Path} uses the network {ComposeProblemCollector.Quote(key)}, which is not declared.",
            suggestion is null
                ? $"Declare it at the top level: `networks: {{{key}: }}`."
                : $"Did you mean `{suggestion}`?"
        );
    }

    private int ResolveReplicas()
    {
        var (replicas, scale) = (declaration.Replicas, declaration.Scale);
        if (replicas is not null && scale is not null && replicas.Value != scale.Value)
            _problems.AddError(
                scale.At,
                "conflict",
                $"{declaration.Value.Path}.scale is {scale.Value}, but deploy.replicas is {replicas.Value}.",
                "Keep one of them."
            );
        replicas = ResolveCompletions(replicas);
        var isGlobal = Mode.IsGlobal;
        if (isGlobal && (replicas ?? scale) is { } specified)
            _problems.AddError(
                specified.At,
                "conflict",
                $"{declaration.Value.Path} is global: it runs one task on every node, so it cannot have a number of replicas.",
                "Remove the number of replicas, or change the mode."
            );
        return isGlobal ? 1 : (replicas ?? scale)?.Value ?? GetDefaultReplicas();
    }

    private int GetDefaultReplicas() =>
        declaration.Autoscale?.Value.Min ?? new SidecarMapper(declaration, active).GetHostReplicas() ?? 1;

    private ValueWithPosition<int>? ResolveCompletions(ValueWithPosition<int>? replicas)
    {
        var completions = declaration.Job?.Completions;
        if (replicas is not null && completions is not null && replicas.Value != completions.Value)
            _problems.AddError(
                completions.At,
                "conflict",
                $"{declaration.Value.Path}.x-gantry.job.completions is {completions.Value}, but deploy.replicas is {replicas.Value}.",
                "Keep one of them."
            );
        return completions ?? replicas;
    }

    private (ComputeResources Limits, ComputeResources Reservation) ResolveResources()
    {
        var (service, deploy) = (declaration.ServiceResources, declaration.DeployResources);
        return (
            new ComputeResources(
                ResolveAmount("cpus", service.CpuLimit, deploy.CpuLimit),
                ResolveAmount("mem_limit", service.MemoryLimit, deploy.MemoryLimit),
                ResolveAmount("pids_limit", service.PidsLimit, deploy.PidsLimit)
            ),
            new ComputeResources(
                ResolveAmount("cpus", service.CpuReservation, deploy.CpuReservation),
                ResolveAmount("mem_reservation", service.MemoryReservation, deploy.MemoryReservation)
            )
            {
                DiskBytes = declaration.DiskBytes,
            }
        );
    }

    private long ResolveAmount(string key, ValueWithPosition<long>? service, ValueWithPosition<long>? deploy)
    {
        if (service is not null && deploy is not null && service.Value != deploy.Value)
            _problems.AddError(
                service.At,
                "conflict",
                $"{declaration.Value.Path}.{key} and deploy.resources have different values.",
                "Keep one of them."
            );
        return (deploy ?? service)?.Value ?? 0;
    }
}
