using Gantry.Compose.Mapping.Traefik;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Configs;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>Converts a merged document in long forms to the stack's model.</summary>
internal sealed class StackSpecMapper(string stackName, Bundle bundle, ComposeProblemCollector problems)
{
    public StackSpec Map(YamlNode.Mapping root)
    {
        var top = new TopLevelSections();
        TopLevelSectionMapper.Table.Read(new YamlValue(root, "", problems), top);

        var scope = new DeclaredStackResources(
            stackName,
            bundle,
            ReadNetworks(top.Networks),
            ReadVolumes(top.Volumes),
            ReadSecrets(top.Secrets),
            ReadConfigs(top.Configs),
            problems
        );
        var all = ReadServices(top.Services, scope);
        var selector = new ServiceSelector(all, bundle);
        var active = selector.FindActive();
        CronJobLabelMapper.Apply(active.Values);
        foreach (
            var waited in active
                .Values.SelectMany(s => s.DependsOn)
                .Where(d => d.Dependency.Condition is DependencyCondition.CompletedSuccessfully)
        )
        {
            if (active.TryGetValue(waited.Dependency.Service, out var job))
                job.IsAwaited = true;
        }

        var services = all
            .Values.Where(s => active.ContainsKey(s.Name))
            .OrderBy(s => s.Name, StringComparer.Ordinal)
            .Select(s => problems.RunForService(s.Name, new ServiceSpecBuilder(s, all, active).Build))
            .ToList();

        services = new TraefikRouteMapper(services, active).AddRoutes();
        services = SentinelEndpointMapper.Apply(services);
        services = PreDeployJobBuilder.AddJobs(services, active);
        if (top.Node is { } node)
            services = services.ConvertAll(service => StackExtensionMapper.KeepOnNode(service, node));
        DependsOnResolver.CheckForCycles(all.Values, problems);
        AffinityResolver.CheckForCycles(all.Values, problems);
        BuildDependencyCheck.Check(active, problems);
        new LinkAliasValidator(services, problems).Run(active);
        if (bundle.Selection is null)
            WarnOfUnused(top, scope, all.Values);
        var mounts = services
            .SelectMany(service => service.Container.Mounts)
            .Where(mount => mount.ProjectPath is not null);
        services = selector.Select(services, new YamlValue(root, "", problems));
        return new StackSpec(
            stackName,
            services,
            GetUsedNetworks(scope, services),
            GetUsedVolumes(scope, services, active.Values)
        )
        {
            WholeFileMounts = bundle.Selection is null ? null : [.. mounts],
            FileAnswers = FileAnswerMapper.Read(top.Files, all.Values),
            Node = top.Node,
            EncryptedPaths = top.EncryptedPaths,
            OmittedServices = [.. all.Keys.Except(services.Select(s => s.Name))],
            Secrets = FilterUsed(
                scope.DeclaredSecrets.Values.Concat(scope.EnvFileSecrets),
                s => s.Name,
                GetSecretNames(services)
            ),
            Configs = FilterUsed(
                scope.DeclaredConfigs.Values,
                c => c.Name,
                services.SelectMany(s => s.Container.Configs).Select(c => c.Source)
            ),
        };
    }

    private Dictionary<string, NetworkSpec> ReadNetworks(YamlValue? section) => ReadSection(section, (entry, value) =>
        {
            var spec = NetworkSpecMapper.Read(value);
            return spec with { Name = ResolveName(entry, value, spec.Name, spec.External, isExclusive: false) };
        });

    private Dictionary<string, VolumeSpec> ReadVolumes(YamlValue? section) => ReadSection(section, (entry, value) =>
        {
            var builder = new ImmutableRecordBuilder<VolumeSpec>(new VolumeSpec(""));
            VolumeSpecMapper.Table.Read(value, builder);
            var spec = VolumeSpecMapper.WithHostPath(builder.Value, value, bundle);
            spec = spec with { Name = ResolveName(entry, value, spec.Name, spec.External, isExclusive: true) };
            return VolumeSpecMapper.CompleteShared(spec, value);
        });

    private Dictionary<string, SecretSpec> ReadSecrets(YamlValue? section) => ReadSection(section, (entry, value) =>
        {
            var spec = SecretSpecMapper.Read(value);
            return spec with { Name = ResolveName(entry, value, spec.Name, spec.External, isExclusive: false) };
        });

    private Dictionary<string, ConfigSpec> ReadConfigs(YamlValue? section) => ReadSection(section, (entry, value) =>
        {
            var spec = ConfigSpecMapper.Read(value);
            return spec with { Name = ResolveName(entry, value, spec.Name, spec.External, isExclusive: false) };
        });

    private static Dictionary<string, T> ReadSection<T>(YamlValue? section, Func<YamlMappingEntry, YamlValue, T> read)
    {
        var all = new Dictionary<string, T>(StringComparer.Ordinal);
        foreach (var (entry, value) in section?.ReadMembers() ?? [])
            all[entry.Key] = read(entry, value);
        return all;
    }

    private string ResolveName(
        YamlMappingEntry entry,
        YamlValue value,
        string rawText,
        bool isExternal,
        bool isExclusive
    )
    {
        if (isExternal)
            ExternalResourceMapper.CheckNothingElse(value, isExclusive);
        if (!ResourceNameValidator.IsEngineName(entry.Key))
            problems.AddError(
                entry.KeyPosition,
                "bad_name",
                $"{ComposeProblemCollector.Quote(entry.Key)} is not a valid name: use letters, digits and _ . - and start with a letter or digit."
            );
        return rawText.Length > 0 ? rawText
            : isExternal ? entry.Key
            : $"{stackName}_{entry.Key}";
    }

    private Dictionary<string, ServiceDeclaration> ReadServices(YamlValue? section, DeclaredStackResources scope)
    {
        var services = new Dictionary<string, ServiceDeclaration>(StringComparer.Ordinal);
        foreach (var (entry, value) in section?.ReadMembers() ?? [])
        {
            if (IsMisplacedKey(entry))
            {
                problems.AddError(
                    entry.KeyPosition,
                    "wrong_indentation",
                    $"{ComposeProblemCollector.Quote(entry.Key)} is read as the name of a service, because it is directly under `services`.",
                    "It is a key of a service: indent it under its service."
                );
                continue;
            }

            if (!ResourceNameValidator.IsServiceName(entry.Key))
                problems.AddError(
                    entry.KeyPosition,
                    "bad_name",
                    $"{ComposeProblemCollector.Quote(entry.Key)} is not a valid service name: use up to 63 letters, digits and _ . -",
                    $"For example {ResourceNameValidator.SuggestValidName(entry.Key)}."
                );
            services[entry.Key] = problems.RunForService(entry.Key, () =>
                ServiceSectionMapper.Read(
                    entry.Key,
                    value with
                    {
                        Node = value.Node.IsNull ? new YamlNode.Mapping(entry.KeyPosition, []) : value.Node,
                    },
                    scope
                )
            );
        }

        return services;
    }

    // A service may have the same name as a key, but then it contains keys of a service.
    private static bool IsMisplacedKey(YamlMappingEntry entry) =>
        ServiceSectionMapper.Table.IsKnown(entry.Key)
        && entry.Value is not YamlNode.Mapping { Entries.Count: 0 } and not YamlNode.Scalar { IsNull: true }
        && !(entry.Value is YamlNode.Mapping map && map.Entries.Any(e => ServiceSectionMapper.Table.IsKnown(e.Key)));

    private static List<NetworkSpec> GetUsedNetworks(DeclaredStackResources scope, IReadOnlyList<ServiceSpec> services)
    {
        var used = services
            .SelectMany(s => s.Container.Networks)
            .Select(n => n.Network)
            .ToHashSet(StringComparer.Ordinal);
        var implied = scope.Networks.ContainsKey(DeclaredStackResources.DefaultNetwork)
            ? []
            : new[] { new NetworkSpec(scope.GetFullName(DeclaredStackResources.DefaultNetwork)) };
        return
        [
            .. scope
                .Networks.Values.Concat(implied)
                .Where(n => used.Contains(n.Name))
                .DistinctBy(n => n.Name)
                .OrderBy(n => n.Name, StringComparer.Ordinal),
        ];
    }

    private static List<VolumeSpec> GetUsedVolumes(
        DeclaredStackResources scope,
        IReadOnlyList<ServiceSpec> services,
        IEnumerable<ServiceDeclaration> declared
    )
    {
        var used = services.SelectMany(s => s.Container.GetVolumeNames()).ToHashSet();
        return
        [
            .. scope
                .Volumes.Values.SelectMany(v => VolumeNameMapper.ExpandAll(v, declared))
                .Where(v => used.Contains(v.Name))
                .DistinctBy(v => v.Name)
                .OrderBy(v => v.Name, StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<string> GetSecretNames(IReadOnlyList<ServiceSpec> services) =>
        services.SelectMany(s =>
            s.Container.Secrets.Select(g => g.Source)
                .Concat(s.Build?.Secrets.Select(b => b.Source) ?? [])
                .Concat(s.Ingress.Select(r => r.BasicAuth).OfType<string>())
        );

    private static List<T> FilterUsed<T>(IEnumerable<T> declared, Func<T, string> getName, IEnumerable<string> sources)
    {
        var used = sources.ToHashSet(StringComparer.Ordinal);
        return
        [
            .. declared
                .Where(d => used.Contains(getName(d)))
                .DistinctBy(getName)
                .OrderBy(getName, StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<string> GetNetworkNames(ServiceDeclaration service) =>
        service.Networks?.Select(n => n.Network)
        ?? (service.NetworkMode is null ? [DeclaredStackResources.DefaultNetwork] : []);

    // As in compose, only networks and volumes that a service uses are created. Services of inactive profiles count as
    // users, so theirs are not reported.
    private void WarnOfUnused(
        TopLevelSections top,
        DeclaredStackResources scope,
        IEnumerable<ServiceDeclaration> services
    )
    {
        var declarations = services.ToList();
        var networks = declarations.SelectMany(GetNetworkNames).ToHashSet(StringComparer.Ordinal);
        var volumes = declarations.SelectMany(s => s.Mounts).Select(m => m.Mount.Source).ToHashSet();
        foreach (var (entry, _) in top.Networks?.ReadMembers() ?? [])
        {
            if (!networks.Contains(entry.Key))
                problems.Warn(
                    entry.KeyPosition,
                    "unused",
                    $"The network {ComposeProblemCollector.Quote(entry.Key)} is not used by any service and is not created."
                );
        }

        foreach (var (entry, _) in top.Volumes?.ReadMembers() ?? [])
        {
            if (scope.Volumes.TryGetValue(entry.Key, out var volume) && !volumes.Contains(volume.Name))
                problems.Warn(
                    entry.KeyPosition,
                    "unused",
                    $"The volume {ComposeProblemCollector.Quote(entry.Key)} is not used by any service and is not created."
                );
        }
    }
}
