using Gantry.Compose;
using Gantry.Compose.Importing;
using Gantry.Compose.Reading;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.Imports;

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
        var (secrets, labels) = (FindSecrets(), FindLabels());
        var record = new StackImport(
            source,
            origin.Node.Id,
            stacks.ConvertAll(stack => stack.Name),
            _services.ConvertAll(service => service.Original!),
            [
                .. _services
                    .SelectMany(service => service.Containers)
                    .Select(container => container.Engine.Node.Id)
                    .Distinct()
                    .Order(),
            ],
            [.. FindNamedVolumes(), .. _unnamed.Select(volume => new ImportedVolume(volume.Target, volume.NodeId))],
            _unnamed
        )
        {
            Hostnames = FindHostnames(),
        };
        foreach (var shared in _unnamed.GroupBy(volume => volume.Name).Where(same => same.Count() > 1))
            _problems.Add(
                $"{string.Join(" and ", shared.Select(volume => $"{volume.Stack}_{volume.Service}").Distinct())} share the unnamed volume at {shared.First().Path}. Give it a name first."
            );

        _warnings.AddRange(record.Services.Select(service => service.GetUndoWarning()).OfType<string>());
        var summary = new ImportPlanGroup(
            files,
            [.. DescribeSteps(record, secrets, labels)],
            [.. stacks.SelectMany(stack => stack.Warnings).Concat(_warnings).Distinct()],
            [.. stacks.SelectMany(stack => stack.Problems).Concat(_problems).Distinct()]
        );
        return new PlannedImport(summary, record, secrets, networks, configs, labels);
    }

    private Dictionary<string, string> FindHostnames() =>
        (
            from service in _services
            from slot in service.Containers.Index()
            where slot.Item.IsStateful && service.Definition["hostname"] is null
            select (
                $"{service.FullName}.{(service.IsGlobal ? $"{slot.Item.Engine.Node.Id}" : $"{slot.Index + 1}")}",
                slot.Item.ShortId
            )
        )
            .DistinctBy(slot => slot.Item1)
            .ToDictionary();

    private IEnumerable<IGrouping<string, SourceStack>> FindShared(string section) =>
        [
            .. stacks
                .SelectMany(stack => stack.GetDeclared(section), (stack, name) => (stack, name))
                .GroupBy(use => use.name, use => use.stack)
                .Where(users => users.Count() > 1),
        ];

    private List<CreateNetworkRequest> ShareNetworks() =>
        [
            .. from users in FindShared("networks")
            let declaration = users.Select(stack => stack.MakeExternal("networks", users.Key)).ToList()[0]
            select new CreateNetworkRequest(
                users.Key + SourceStack.NetworkSuffix,
                Internal: declaration.IsTrue("internal"),
                Attachable: declaration.IsTrue("attachable")
            ),
        ];

    // A config that was created on its own may also be used by the stacks of another group.
    private Dictionary<string, byte[]> ShareConfigs()
    {
        var shared = new Dictionary<string, byte[]>();
        foreach (var stack in stacks)
        {
            foreach (
                var (name, content) in stack
                    .Configs.Where(config => !config.Key.StartsWith($"{stack.Name}_", StringComparison.Ordinal))
                    .ToList()
            )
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

    private Dictionary<string, string> GetUndoMounts(SourceService service) =>
        (
            from volume in _unnamed
            join container in service.Original!.DataContainers on volume.Container equals container.Id
            group (container.SwarmNodeId, volume.Target) by volume.Path
        ).ToDictionary(
            path => path.Key,
            path =>
                path.ToList() switch
                {
                    [var only] => only.Target,
                    var all when service.Original!.HasDataPerNode => SwarmVolumeTemplate.CreatePerNode(all),
                    _ => AnonymousVolume.GetNameTemplate(service.FullName, path.Key),
                }
        );

    // Gantry's volumes have one home, unless each replica of one service has its own.
    private List<ImportedVolume> FindNamedVolumes()
    {
        var uses = (
            from service in _services
            from container in service.Containers
            from volume in container.GetLocalVolumes()
            where !volume.IsUnnamed
            select (Service: service, Volume: new ImportedVolume(volume.Name, container.Engine.Node.Id))
        ).ToList();
        foreach (var volume in uses.GroupBy(use => use.Volume.Name))
        {
            var nodeSets = volume
                .GroupBy(use => use.Service.FullName, use => use.Volume.NodeId)
                .Select(nodes => string.Join(' ', nodes.Distinct().Order()));
            if (nodeSets.Distinct().Count() > 1)
                _problems.Add(
                    $"Volume {volume.Key} has separate data on {string.Join(" and ", volume.Select(use => state.GetNodeName(use.Volume.NodeId)).Distinct())}, for different services. Give each service a volume of its own first."
                );
        }

        return [.. uses.Select(use => use.Volume).Distinct()];
    }

    private List<ImportedSecret> FindSecrets()
    {
        var secrets = new List<ImportedSecret>();
        foreach (
            var users in _services
                .SelectMany(service => service.SecretPaths, (service, secret) => (service, secret))
                .GroupBy(use => use.secret.Key)
        )
        {
            var readable =
                from use in users
                from container in use.service.Containers
                where container.IsRunning
                select new ImportedSecret(users.Key, container.Engine.Node.Id, container.Id, use.secret.Value);
            secrets.AddRange(readable.DistinctBy(secret => secret.Container));
            if (
                !secrets.Exists(secret => secret.Name == users.Key)
                && state.FindSecret(SecretKind.Secret, users.Key) is null
            )
                _problems.Add(
                    $"No running container has secret {users.Key}. Create it first: gantry secret create {users.Key} FILE"
                );
        }

        return secrets;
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
        _warnings.AddRange(
            from engine in engines
            from container in engine.Json.GetItems("Containers")
            where container.IsTrue("State.Running") && !imported.Contains(container.GetText("Id"))
            from network in container.GetMembers("NetworkSettings.Networks")
            where networks.Contains(network.Key)
            select $"Container {container.GetText("Name").TrimStart('/')} on {engine.Node.Name} is not imported, and can no longer reach the services on network {network.Key}."
        );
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
        yield return $"Stop {string.Join(", then ", record.GetStopOrder().Select(stage => string.Join(", ", stage.Select(service => service.Name))))} in {source}.";
        foreach (var volume in record.Volumes)
            yield return _unnamed.Find(unnamed => unnamed.Target == volume.Name) is { } moved
                ? $"Keep the unnamed volume at {moved.Path} of {moved.Stack}_{moved.Service} on {state.GetNodeName(volume.NodeId)}, as {volume.Name}."
                : $"Keep volume {volume.Name} on {state.GetNodeName(volume.NodeId)}.";
        yield return $"Deploy {string.Join(", ", record.Stacks)}. If that fails, start the services in {source} again.";
    }
}
