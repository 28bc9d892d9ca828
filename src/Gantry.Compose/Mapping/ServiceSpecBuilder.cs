using System.Collections.ObjectModel;
using System.Net;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Networks;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Builds the service from its draft: resolves what depends on several keys, and checks keys against each other.</summary>
/// <param name="all">Every service of the file.</param>
/// <param name="active">The services whose profiles are active.</param>
internal sealed class ServiceSpecBuilder(
    ServiceDeclaration draft, IReadOnlyDictionary<string, ServiceDeclaration> all, IReadOnlyDictionary<string, ServiceDeclaration> active)
{
    private readonly ComposeProblemCollector _log = draft.Scope.Log;

    // The service whose unnamed volumes it mounts: those exist only on the node of its task.
    private (string From, SourcePosition At)? _unnamedFrom;

    private ServiceMode Mode => JobPolicyMapper.ResolveMode(draft);

    public ServiceSpec Build()
    {
        var (limits, reservation) = ResolveResources();
        KernelTuningMapper.Check(draft, limits);
        if (draft.NetworkMode is { IsEmptyText: false } mode)
            CheckNetworkMode(mode);
        CheckSingular();
        CheckRelease();
        var mounts = BuildMounts();
        var container = draft.Container with
        {
            Hostname = draft.Container.Hostname is { } hostname ? SwarmTemplateValidator.FillLabels(hostname, draft, $"{draft.Value.Path}.hostname") : null,
            Environment = BuildEnvironment(),
            Labels = BuildLabels(),
            Dns = BuildDnsSettings(),
            Logging = draft.Container.Logging ?? LogDriverMapper.Default,
            Mounts = mounts,
            VolumesFrom = _unnamedFrom?.From,
            Namespaces = new SidecarMapper(draft, active).BuildNamespaces(),
            Secrets = MarkTemplates([.. draft.Container.Secrets.Select(WithDriver)], draft.Scope.DeclaredSecrets.Values.Where(s => s.TemplateDriver is not null).Select(s => s.Name)),
            Configs = MarkTemplates(draft.Container.Configs, draft.Scope.DeclaredConfigs.Values.Where(c => c.TemplateDriver is not null).Select(c => c.Name)),
            Networks = BuildNetworks(),
            Limits = limits,
            Reservation = reservation,
            HostPorts = [.. BuildPorts().Where(p => p.Mode is PublishMode.Host)],
        };
        new SidecarMapper(draft, active).Check(container, _unnamedFrom?.At);
        return new ServiceSpec(draft.Name, WithDefaultImage(container), Mode, ResolveReplicas())
        {
            Build = draft.Build is { } build ? build with { IsOnlySource = container.Image.Length == 0 } : null,
            EndpointMode = draft.EndpointMode,
            Update = draft.Update,
            Rollback = draft.Rollback,
            Release = draft.Release,
            Restart = ResolveRestartPolicy(),
            Placement = new AffinityResolver(draft, all, active).BuildPlacement(),
            Ports = [.. BuildPorts().Where(p => p.Mode is not PublishMode.Host)],
            Ingress = IngressRouteMapper.Complete(draft, BuildPorts(), IngressLabelMapper.MergeLabels(container.Labels, draft.DeployLabels)),
            DependsOn = DependsOnResolver.Resolve(draft, all, active),
            GenericResources = draft.GenericResources,
            NodeLoss = draft.NodeLoss,
            Job = draft.Job?.Settings,
            Cron = draft.Cron,
            ContainerName = draft.ContainerName?.Value,
            Links = [.. draft.Links.Select(l => l.Link).Where(l => active.ContainsKey(l.Service))],
            Labels = draft.DeployLabels,
        };
    }

    private RestartPolicy ResolveRestartPolicy() => Mode.IsJob
        ? JobPolicyMapper.ResolveRestartPolicy(draft)
        : draft.DeployRestart ?? draft.Restart ?? (draft.IsAwaited ? new RestartPolicy(RestartCondition.OnFailure) : RestartPolicy.Default);

    // Compose's default name for an image that the file does not name.
    private ContainerSpec WithDefaultImage(ContainerSpec container) =>
        draft.Build is not null && container.Image.Length == 0 ? container with { Image = $"{draft.Scope.StackName}-{draft.Name}".ToLowerInvariant() } : container;

    private SortedDictionary<string, string> BuildEnvironment()
    {
        var environment = new SortedDictionary<string, string>(draft.FileEnvironment, StringComparer.Ordinal);
        foreach (var (name, value) in draft.Environment)
        {
            if (value is not null)
                environment[name] = value;
            else if (draft.Scope.Bundle.Variables.TryGetValue(name, out var inherited))
                environment[name] = inherited;
            else
                environment.Remove(name);
        }

        foreach (var (name, text) in environment.ToList())
        {
            var path = $"{draft.Value.Path}.environment.{name}";
            if (!draft.Environment.TryGetValue(name, out var written) || written != text)
                SwarmTemplateValidator.Check(text, draft.Value, path);
            environment[name] = SwarmTemplateValidator.FillLabels(text, draft, path);
        }

        return environment;
    }

    private IReadOnlyDictionary<string, string> BuildLabels()
    {
        if (draft.FileLabels.Count == 0)
            return draft.Container.Labels;
        var labels = new SortedDictionary<string, string>(draft.FileLabels, StringComparer.Ordinal);
        foreach (var (name, value) in draft.Container.Labels)
            labels[name] = value;
        return labels;
    }

    private List<Mount> BuildMounts()
    {
        var targets = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (mount, at) in draft.Mounts)
        {
            if (!targets.Add(mount.Target))
                _log.AddError(at, "duplicate_target", $"{draft.Value.Path} has two mounts at {ComposeProblemCollector.Quote(mount.Target)}.", "Remove one of them.");
        }

        List<Mount> taken = draft.ApiSocket is { } socket ? [socket] : [];
        CollectMounts(draft, readOnly: false, taken, [draft.Name]);
        return [.. draft.Mounts.Select(m => m.Mount).Concat(taken.Where(m => targets.Add(m.Target))).Select(WithLabels)];
    }

    private Mount WithLabels(Mount mount) => mount switch
    {
        { Type: MountType.Bind, Source: { } source } => mount with { Source = SwarmTemplateValidator.FillLabels(source, draft, $"{draft.Value.Path}.volumes") },
        { Type: MountType.Volume, Source: { } source } => mount with { Source = VolumeNameMapper.Expand(source, draft) },
        _ => mount,
    };

    // The service's own mounts take precedence, then those of the last service in the list. Cycles are reported as
    // cycles of depends_on.
    private void CollectMounts(ServiceDeclaration from, bool readOnly, List<Mount> taken, HashSet<string> seen)
    {
        foreach (var (name, onlyRead, at) in Enumerable.Reverse(from.VolumesFrom))
        {
            if (!active.TryGetValue(name, out var other) || !seen.Add(name))
                continue;
            foreach (var (mount, _) in other.Mounts)
            {
                if (mount is not { Type: MountType.Volume, Source: null })
                    taken.Add(mount with { ReadOnly = mount.ReadOnly || readOnly || onlyRead });
                else if (from == draft)
                    _unnamedFrom = (onlyRead ? $"{name}:ro" : name, at);
            }

            CollectMounts(other, readOnly || onlyRead, taken, seen);
        }
    }

    private SecretOrConfigMount WithDriver(SecretOrConfigMount grant)
    {
        if (draft.Scope.DeclaredSecrets.Values.FirstOrDefault(s => s.Name == grant.Source) is not { Driver: { } driver } secret)
            return grant;
        var labels = new SortedDictionary<string, string>(secret.Labels.ToDictionary(), StringComparer.Ordinal);
        foreach (var (key, value) in secret.DriverOptions ?? ReadOnlyDictionary<string, string>.Empty)
            labels[key] = value;
        return grant with { Driver = new SecretDriver(driver, labels, SwarmTemplateValidator.GetLabels(draft)) };
    }

    private List<SecretOrConfigMount> MarkTemplates(IReadOnlyList<SecretOrConfigMount> grants, IEnumerable<string> templates)
    {
        var names = templates.ToHashSet();
        return [.. grants.Select(g => names.Contains(g.Source) ? g with { TemplateLabels = SwarmTemplateValidator.GetLabels(draft) } : g)];
    }

    private bool HasNetworkMode => draft.NetworkMode is { IsEmptyText: false };

    private bool IsOffNetworks => draft.Container.Namespaces?.Network is "host" or "none";

    // In the host's network, the process itself chooses the ports on which it listens; without a network nobody can reach it.
    private List<PublishedPort> BuildPorts() => IsOffNetworks ? [] : draft.Ports;

    private void CheckNetworkMode(YamlValue mode)
    {
        if (draft.Networks is { Count: > 0 })
            mode.ReportError("conflict", $"{draft.Value.Path} has both network_mode and networks.", "Keep one of them.");
        if (IsOffNetworks && draft.Ports.Count > 0)
            _log.Warn(mode.Position, "no_effect", $"{draft.Value.Path}.ports has no effect with network_mode {mode.Shown}.", "Remove `ports`. With `network_mode: host`, the ports that the container listens on are reachable without it.");
        if (IsOffNetworks && draft.Container.MacAddress is not null)
            mode.ReportError("conflict", $"{draft.Value.Path} has a mac_address, but with network_mode {mode.Shown} it has no network interface.", "Remove one of them.");
    }

    // On a cluster network, our DNS server on the node queries these servers for the container.
    private ContainerDnsSettings? BuildDnsSettings()
    {
        if (draft.Container.Dns is not { } dns || HasNetworkMode)
            return draft.Container.Dns;
        var own = dns.Servers.Where(s => NetworkSubnetCalculator.IsLoopback(IPAddress.Parse(s))).ToList();
        foreach (var server in own)
            _log.Warn(draft.Value.Position, "no_effect", $"{draft.Value.Path}.dns contains {server}, a loopback address: it refers to the container itself and is ignored.", "Use a DNS server that the node can reach, or remove the address.");
        var rest = dns with { Servers = [.. dns.Servers.Except(own)] };
        return rest is { Servers.Count: 0, Search.Count: 0, Options.Count: 0 } ? null : rest;
    }

    private void CheckRelease()
    {
        if (draft.Release is not { Strategy: not ReleaseStrategy.Rolling and var strategy })
            return;
        var path = $"{draft.Value.Path}.x-gantry.release";
        if (draft.Mode is not ServiceMode.Replicated)
            draft.Value.ReportError("bad_release", $"{path}: the strategy {RolloutPolicyMapper.FormatStrategy(strategy)} needs a replicated service.", "Remove the strategy.");
        else if (strategy == ReleaseStrategy.BlueGreen && (draft.Update?.Order == UpdateOrder.StopFirst || BuildPorts().Any(p => p.Mode is PublishMode.Host && p.Published > 0)))
            draft.Value.ReportError("bad_release", $"{path}: blue-green runs the old and the new tasks at the same time, which is not possible with a fixed host port or `order: stop-first`.", "Remove one of them.");
    }

    private void CheckSingular()
    {
        if (draft.Container is { Namespaces.Uts: "host" } container && (container.Hostname ?? container.Domainname) is not null)
            draft.Value.ReportError("conflict", $"{draft.Value.Path} has a hostname or domainname, but with `uts: host` the container uses the names of the node.", "Remove one of them.");
        if (draft.ContainerName is { } name && ResolveReplicas() > 1)
            _log.AddError(name.At, "conflict", $"{draft.Value.Path} has a container_name and {ResolveReplicas()} replicas, but only one container can have the name.", "Remove container_name, or use one replica.");
        var first = draft.Networks?.Select(n => n.Attachment).MaxBy(a => a.Priority);
        if (draft.Container.MacAddress is { } mac && first?.MacAddress is { } other && mac != other)
            draft.Value.ReportError("conflict", $"{draft.Value.Path} has two different values for mac_address: one on the service, and one on its first network.", "Keep one of them.");
    }

    private List<NetworkAttachment> BuildNetworks()
    {
        var scope = draft.Scope;
        if (HasNetworkMode)
            return [];
        if (draft.Networks is not { Count: > 0 } written)
        {
            var name = scope.Networks.TryGetValue(DeclaredStackResources.DefaultNetwork, out var declared) ? declared.Name : scope.GetFullName(DeclaredStackResources.DefaultNetwork);
            return [new NetworkAttachment(name, [])];
        }

        var attachments = new List<NetworkAttachment>();
        foreach (var (key, attachment, at) in written)
        {
            if (scope.Networks.TryGetValue(key, out var network))
                attachments.Add(attachment with { Network = network.Name });
            else if (key == DeclaredStackResources.DefaultNetwork)
                attachments.Add(attachment with { Network = scope.GetFullName(key) });
            else
                ReportUndefinedNetwork(key, at);
            if ((attachment.Ipv4Address ?? attachment.Ipv6Address ?? attachment.MacAddress) is not null && ResolveReplicas() > 1)
                _log.AddError(at, "address_conflict", $"{draft.Value.Path} has a fixed address on {ComposeProblemCollector.Quote(key)} and {ResolveReplicas()} replicas, but only one replica can have this address.", "Remove the address, or use one replica.");
        }

        return [.. attachments.OrderByDescending(a => a.Priority).GroupBy(a => a.Network).Select(MergeAttachments)];
    }

    // Two keys of the file may name the same network, which a container can join only once.
    private NetworkAttachment MergeAttachments(IGrouping<string, NetworkAttachment> same)
    {
        if (same.Count() == 1)
            return same.First();
        var configured = same.Where(a => a is not
        {
            Ipv4Address: null, Ipv6Address: null, MacAddress: null, InterfaceName: null, GatewayPriority: null, LinkLocalIps.Count: 0, DriverOptions.Count: 0,
        }).ToList();
        if (configured.Count > 1)
            draft.Value.ReportError("conflict", $"{draft.Value.Path} joins the network {ComposeProblemCollector.Quote(same.Key)} twice, each time with settings of its own.", "Keep one of them.");
        return (configured.FirstOrDefault() ?? same.First()) with { Aliases = [.. same.SelectMany(a => a.Aliases).Distinct()], Priority = same.First().Priority };
    }

    private void ReportUndefinedNetwork(string key, SourcePosition at)
    {
        var near = SpellingAdvisor.FindNearest(key, draft.Scope.Networks.Keys);
        _log.AddError(
            at,
            "undefined_network",
            $"{draft.Value.Path} uses the network {ComposeProblemCollector.Quote(key)}, which is not declared.",
            near is null ? $"Declare it at the top level: `networks: {{{key}: }}`." : $"Did you mean `{near}`?");
    }

    private int ResolveReplicas()
    {
        var (replicas, scale) = (draft.Replicas, draft.Scale);
        if (replicas is not null && scale is not null && replicas.Value != scale.Value)
            _log.AddError(scale.At, "conflict", $"{draft.Value.Path}.scale is {scale.Value}, but deploy.replicas is {replicas.Value}.", "Keep one of them.");
        replicas = ResolveCompletions(replicas);
        var isGlobal = Mode.IsGlobal;
        if (isGlobal && (replicas ?? scale) is { } given)
            _log.AddError(given.At, "conflict", $"{draft.Value.Path} is global: it runs one task on every node, so it cannot have a number of replicas.", "Remove the number of replicas, or change the mode.");
        return isGlobal ? 1 : (replicas ?? scale)?.Value ?? new SidecarMapper(draft, active).GetHostReplicas() ?? 1;
    }

    private ValueWithPosition<int>? ResolveCompletions(ValueWithPosition<int>? replicas)
    {
        var completions = draft.Job?.Completions;
        if (replicas is not null && completions is not null && replicas.Value != completions.Value)
            _log.AddError(completions.At, "conflict", $"{draft.Value.Path}.x-gantry.job.completions is {completions.Value}, but deploy.replicas is {replicas.Value}.", "Keep one of them.");
        return completions ?? replicas;
    }

    private (ComputeResources Limits, ComputeResources Reservation) ResolveResources()
    {
        var (service, deploy) = (draft.ServiceResources, draft.DeployResources);
        return (
            new ComputeResources(
                ResolveAmount("cpus", service.CpuLimit, deploy.CpuLimit),
                ResolveAmount("mem_limit", service.MemoryLimit, deploy.MemoryLimit),
                ResolveAmount("pids_limit", service.PidsLimit, deploy.PidsLimit)),
            new ComputeResources(
                ResolveAmount("cpus", service.CpuReservation, deploy.CpuReservation),
                ResolveAmount("mem_reservation", service.MemoryReservation, deploy.MemoryReservation)));
    }

    private long ResolveAmount(string key, ValueWithPosition<long>? service, ValueWithPosition<long>? deploy)
    {
        if (service is not null && deploy is not null && service.Value != deploy.Value)
            _log.AddError(service.At, "conflict", $"{draft.Value.Path}.{key} and deploy.resources have different values.", "Keep one of them.");
        return (deploy ?? service)?.Value ?? 0;
    }
}
