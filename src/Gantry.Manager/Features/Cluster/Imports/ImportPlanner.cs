using Gantry.Compose;
using Gantry.Compose.Importing;
using Gantry.Compose.Reading;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Plans the import of one group of stacks, and finds what stands in its way. Pure; for one use.</summary>
/// <param name="origin">The Swarm manager, or the machine that runs the Compose projects.</param>
/// <param name="engines">All nodes that have answered, including <paramref name="origin"/>.</param>
internal sealed class ImportPlanner(
    Snapshot state,
    StackAdmissionChecks checks,
    ImportSource source,
    EngineInventory origin,
    IReadOnlyList<EngineInventory> engines,
    List<SourceStack> stacks
)
{
    private readonly List<SourceService> _services = [.. stacks.SelectMany(stack => stack.Services)];
    private readonly List<UnnamedVolume> _unnamed = [];
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];

    public PlannedImport Plan()
    {
        WarnOfOtherContainers();
        var networks = ShareNetworks();
        var configs = ShareConfigs();
        ShareVolumes();
        foreach (var service in _services)
        {
            ImportPlacement.Constrain(state, service);
            if (source == ImportSource.Swarm)
                service.Original = ImportPlacement.PinForUndo(service, origin);
        }

        if (source == ImportSource.Swarm)
            TraefikReplacement.Apply(stacks);
        var files = stacks.ConvertAll(Convert);
        var secrets = FindSecrets();
        var labels = FindLabels();
        var nodes = _services.SelectMany(service => service.Containers).Select(container => container.Engine.Node.Id);
        var record = new StackImport(
            source,
            origin.Node.Id,
            stacks.ConvertAll(stack => stack.Name),
            _services.ConvertAll(service => service.Original!),
            [.. nodes.Distinct().Order()],
            [.. FindNamedVolumes(), .. _unnamed.Select(volume => new ImportedVolume(volume.Target, volume.NodeId))],
            _unnamed
        )
        {
            Hostnames = FindHostnames(),
        };
        CheckSharedUnnamedVolumes();
        _warnings.AddRange(record.Services.Select(service => service.GetUndoWarning()).OfType<string>());
        var summary = new ImportPlanGroup(
            files,
            [.. DescribeSteps(record, secrets, labels)],
            [.. stacks.SelectMany(stack => stack.Warnings).Concat(_warnings).Distinct()],
            [.. stacks.SelectMany(stack => stack.Problems).Concat(_problems).Distinct()]
        );
        return new PlannedImport(summary, record, secrets, networks, configs, labels);
    }

    private void CheckSharedUnnamedVolumes()
    {
        foreach (var shared in _unnamed.GroupBy(volume => volume.Name).Where(same => same.Count() > 1))
        {
            var services = shared.Select(volume => $"{volume.Stack}_{volume.Service}").Distinct();
            _problems.Add(
                $"{string.Join(" and ", services)} share the unnamed volume at {shared.First().Path}. Give it a name first."
            );
        }
    }

    private Dictionary<string, string> FindHostnames()
    {
        var hostnames = new Dictionary<string, string>();
        foreach (var service in _services.Where(service => service.Definition["hostname"] is null))
        {
            foreach (var (index, container) in service.Containers.Index())
            {
                var slot = service.IsGlobal ? $"{container.Engine.Node.Id}" : $"{index + 1}";
                if (container.IsStateful)
                    hostnames.TryAdd($"{service.FullName}.{slot}", container.ShortId);
            }
        }

        return hostnames;
    }

    private IEnumerable<IGrouping<string, SourceStack>> FindShared(string section) =>
        [
            .. stacks
                .SelectMany(stack => stack.GetDeclared(section), (stack, name) => (stack, name))
                .GroupBy(use => use.name, use => use.stack)
                .Where(users => users.Count() > 1),
        ];

    private List<CreateNetworkRequest> ShareNetworks()
    {
        var requests = new List<CreateNetworkRequest>();
        foreach (var users in FindShared("networks"))
        {
            // It becomes external in each stack, and the first one's declaration applies.
            var declarations = users.Select(stack => stack.MakeExternal("networks", users.Key)).ToList();
            requests.Add(
                new CreateNetworkRequest(
                    users.Key + SourceStack.NetworkSuffix,
                    Internal: declarations[0].IsTrue("internal"),
                    Attachable: declarations[0].IsTrue("attachable")
                )
            );
        }

        return requests;
    }

    // A config that was created on its own may also be used by the stacks of another group.
    private Dictionary<string, byte[]> ShareConfigs()
    {
        var shared = new Dictionary<string, byte[]>();
        foreach (var stack in stacks)
        {
            var foreign = stack
                .Configs.Where(config => !config.Key.StartsWith($"{stack.Name}_", StringComparison.Ordinal))
                .ToList();
            foreach (var (name, content) in foreign)
            {
                shared[name] = content;
                if (stack.MakeExternal("configs", name)["template_driver"] is not null)
                    _problems.Add(
                        $"Config {name} is a template that belongs to no stack, which Gantry does not import."
                    );
            }
        }

        return shared;
    }

    private void ShareVolumes()
    {
        foreach (var users in FindShared("volumes"))
        {
            var owner = users.FirstOrDefault(stack => users.Key.StartsWith($"{stack.Name}_", StringComparison.Ordinal))
                ?? users.First();
            foreach (var stack in users.Where(stack => stack != owner))
                stack.MakeExternal("volumes", users.Key);
        }
    }

    private ImportPlanStack Convert(SourceStack stack)
    {
        // Each service keeps the very image that it runs, even if its tag has moved since.
        var bundle = stack.ToBundle() with
        {
            LocalImages = stack
                .Services.Where(service =>
                    service.Containers.Count > 0 && !ImageReferenceParser.HasDigest(service.Definition.GetText("image"))
                )
                .ToDictionary(service => service.Name, service => service.Containers[0].ImageId),
        };
        if (state.FindStack(stack.Name) is not null)
            _problems.Add($"Gantry already has a stack {stack.Name}. Remove it first.");

        var result = ComposeReader.Read(stack.Name, bundle);
        if (result is ComposeReadResult.ValidationFailure failure)
            _problems.AddRange(
                failure
                    .Problems.Where(problem => problem.Severity == ProblemSeverity.Error)
                    .Select(problem => $"{stack.Name}/{problem}")
            );
        if (result is ComposeReadResult.ValidStack(var spec, _))
        {
            _problems.AddRange(checks.Validate(state, spec, hidesOwners: false));
            foreach (var service in stack.Services)
                AddUnnamedVolumes(service, spec.Services.Single(other => other.Name == service.Name));
        }

        return new ImportPlanStack(stack.Name, bundle);
    }

    // Each volume gets the name under which Gantry looks for it, so a file that does not mention it finds it too.
    private void AddUnnamedVolumes(SourceService service, ServiceSpec spec)
    {
        foreach (var (index, container) in service.Containers.Index())
        {
            var volumes = container.GetLocalVolumes().Where(volume => volume.IsUnnamed).ToList();
            var kept = AnonymousVolume.GetPaths(spec.Container, volumes.Select(volume => volume.Path)).ToHashSet();
            foreach (var (name, path, _) in volumes.Where(volume => kept.Contains(volume.Path)))
            {
                var target = VolumeNameTemplate.Expand(
                    AnonymousVolume.GetNameTemplate(service.FullName, path),
                    service.IsGlobal ? 0 : index + 1,
                    container.Engine.Node.Id
                );
                _unnamed.Add(
                    new UnnamedVolume(
                        container.Engine.Node.Id,
                        container.Id,
                        name,
                        service.Stack.Name,
                        service.Name,
                        path,
                        target
                    )
                );
            }

            foreach (var (_, path, _) in volumes.Where(volume => !kept.Contains(volume.Path)))
                service.Warn($"The unnamed volume at {path} is temporary by its path, and starts empty.");
        }

        if (source == ImportSource.Swarm)
            service.Original = service.Original! with { Mounts = GetUndoMounts(service) };
    }

    /// <returns>The source that Swarm must mount after an undo, by path.</returns>
    private Dictionary<string, string> GetUndoMounts(SourceService service)
    {
        var copies = new List<(string Path, string SwarmNodeId, string Target)>();
        foreach (var volume in _unnamed)
        {
            foreach (
                var container in service.Original!.DataContainers.Where(container => container.Id == volume.Container)
            )
                copies.Add((volume.Path, container.SwarmNodeId, volume.Target));
        }

        return copies
            .GroupBy(copy => copy.Path, copy => (copy.SwarmNodeId, copy.Target))
            .ToDictionary(path => path.Key, path => GetUndoSource(service, path.Key, [.. path]));
    }

    private static string GetUndoSource(
        SourceService service,
        string path,
        List<(string SwarmNodeId, string Target)> copies
    )
    {
        if (copies.Count == 1)
            return copies[0].Target;
        if (service.Original!.HasDataPerNode)
            return SwarmVolumeTemplate.CreatePerNode(copies);
        return AnonymousVolume.GetNameTemplate(service.FullName, path);
    }

    // Gantry's volumes have one home, unless each replica of one service has its own.
    private List<ImportedVolume> FindNamedVolumes()
    {
        var uses = _services
            .SelectMany(ListNamedVolumes, (service, volume) => (Service: service, Volume: volume))
            .ToList();
        foreach (var volume in uses.GroupBy(use => use.Volume.Name))
        {
            var nodeSets = volume
                .GroupBy(use => use.Service.FullName, use => use.Volume.NodeId)
                .Select(nodes => string.Join(' ', nodes.Distinct().Order()));
            if (nodeSets.Distinct().Count() <= 1)
                continue;
            var names = volume.Select(use => state.GetNodeName(use.Volume.NodeId)).Distinct();
            _problems.Add(
                $"Volume {volume.Key} has separate data on {string.Join(" and ", names)}, for different services. Give each service a volume of its own first."
            );
        }

        return [.. uses.Select(use => use.Volume).Distinct()];
    }

    private static IEnumerable<ImportedVolume> ListNamedVolumes(SourceService service)
    {
        foreach (var container in service.Containers)
        {
            foreach (var volume in container.GetLocalVolumes().Where(volume => !volume.IsUnnamed))
                yield return new ImportedVolume(volume.Name, container.Engine.Node.Id);
        }
    }

    private List<ImportedSecret> FindSecrets()
    {
        var secrets = new List<ImportedSecret>();
        foreach (var name in _services.SelectMany(service => service.SecretPaths.Keys).Distinct())
        {
            var readable = _services
                .SelectMany(service => FindReadable(service, name))
                .DistinctBy(secret => secret.Container)
                .ToList();
            secrets.AddRange(readable);
            if (readable.Count == 0 && state.FindSecret(SecretKind.Secret, name) is null)
                _problems.Add(
                    $"No running container has secret {name}. Create it first: gantry secret create {name} FILE"
                );
        }

        return secrets;
    }

    private static IEnumerable<ImportedSecret> FindReadable(SourceService service, string secret)
    {
        if (!service.SecretPaths.TryGetValue(secret, out var path))
            return [];
        return service
            .Containers.Where(container => container.IsRunning)
            .Select(container => new ImportedSecret(secret, container.Engine.Node.Id, container.Id, path));
    }

    private Dictionary<NodeId, Dictionary<string, string>> FindLabels()
    {
        var missing = new Dictionary<NodeId, Dictionary<string, string>>();
        var translator = new SwarmConstraintTranslator(origin, engines);
        foreach (var engine in engines)
        {
            var labels = translator.GetLabels(engine).Except(engine.Node.Labels).ToDictionary();
            foreach (var key in labels.Keys.Where(engine.Node.Labels.ContainsKey))
                _problems.Add(
                    $"Node {engine.Node.Name} has the label {key}={engine.Node.Labels[key]} in Gantry, but {labels[key]} in Swarm. Change one of them."
                );
            if (labels.Count > 0)
                missing[engine.Node.Id] = labels;
        }

        return missing;
    }

    private void WarnOfOtherContainers()
    {
        var networks = stacks.SelectMany(stack => stack.GetDeclared("networks")).ToHashSet();
        var imported = _services
            .SelectMany(service => service.Containers)
            .Select(container => container.Id)
            .ToHashSet();
        foreach (var engine in engines)
        {
            foreach (var container in engine.Json.GetItems("Containers"))
            {
                if (!container.IsTrue("State.Running") || imported.Contains(container.GetText("Id")))
                    continue;
                var name = container.GetText("Name").TrimStart('/');
                var joined = container.GetMembers("NetworkSettings.Networks").Select(network => network.Key);
                foreach (var network in joined.Where(networks.Contains))
                    _warnings.Add(
                        $"Container {name} on {engine.Node.Name} is not imported, and can no longer reach the services on network {network}."
                    );
            }
        }
    }

    private IEnumerable<string> DescribeSteps(
        StackImport record,
        List<ImportedSecret> secrets,
        Dictionary<NodeId, Dictionary<string, string>> labels
    )
    {
        if (secrets.Count > 0)
            yield return $"Copy the secrets {string.Join(", ", secrets.Select(secret => secret.Name).Distinct())}.";
        foreach (var (node, missing) in labels)
            yield return $"Label node {state.GetNodeName(node)} with {string.Join(", ", missing.Select(label => $"{label.Key}={label.Value}"))}.";
        var stages = record.GetStopOrder().Select(stage => string.Join(", ", stage.Select(service => service.Name)));
        yield return $"Stop {string.Join(", then ", stages)} in {source}.";
        foreach (var volume in record.Volumes)
            yield return _unnamed.Find(unnamed => unnamed.Target == volume.Name) is { } moved
                ? $"Keep the unnamed volume at {moved.Path} of {moved.Stack}_{moved.Service} on {state.GetNodeName(volume.NodeId)}, as {volume.Name}."
                : $"Keep volume {volume.Name} on {state.GetNodeName(volume.NodeId)}.";
        yield return $"Deploy {string.Join(", ", record.Stacks)}. If that fails, start the services in {source} again.";
    }
}
