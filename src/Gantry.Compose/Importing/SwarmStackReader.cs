using System.Globalization;
using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Compose.Importing;

/// <summary>Converts the services of a Swarm to stacks. Pure.</summary>
/// <inheritdoc cref="SwarmConstraintTranslator" path="/param"/>
/// <remarks>source: the Engine API's <c>ServiceSpec</c>, read without <c>insertDefaults</c>.</remarks>
public sealed class SwarmStackReader(EngineInventory swarm, IReadOnlyList<EngineInventory> engines)
{
    public const string ServiceIdLabel = "com.docker.swarm.service.id";

    private const int DefaultFileMode = 0b100_100_100;

    private static readonly string[] ReadContainerSettings =
    [
        "Image",
        "Labels",
        "Command",
        "Args",
        "Hostname",
        "Env",
        "Dir",
        "User",
        "Groups",
        "Init",
        "TTY",
        "OpenStdin",
        "ReadOnly",
        "Mounts",
        "StopSignal",
        "StopGracePeriod",
        "Healthcheck",
        "Hosts",
        "DNSConfig",
        "Secrets",
        "Configs",
        "Sysctls",
        "CapabilityAdd",
        "CapabilityDrop",
        "Ulimits",
        "Privileges",
        .. PassThroughKeys.All.Select(key => key.EngineMember),
    ];

    private readonly SwarmConstraintTranslator _constraints = new(swarm, engines);

    /// <summary>A service that belongs to no stack becomes a stack of its own name.</summary>
    public List<SourceStack> Read()
    {
        var stacks = new List<SourceStack>();
        foreach (
            var services in swarm
                .Json.GetItems("Services")
                .OrderBy(s => s.GetText("Spec.Name"), StringComparer.Ordinal)
                .GroupBy(GetStackName)
        )
        {
            var stack = new SourceStack(services.Key);
            foreach (var service in services)
            {
                if (service.Find("Spec.Mode.Replicated") is null && service.Find("Spec.Mode.Global") is null)
                    stack.Warnings.Add(
                        $"{service.GetText("Spec.Name")}: A job is not imported, because Gantry would run it again."
                    );
                else
                    stack.Services.Add(Read(stack, service));
            }

            stacks.Add(stack);
        }

        return stacks;
    }

    private static string GetStackName(JsonNode service) =>
        (
            service.GetTextMap("Spec.Labels").GetValueOrDefault("com.docker.stack.namespace")
            ?? service.GetText("Spec.Name")
        )
            .ToLowerInvariant()
            .Replace('.', '-');

    // The name is SERVICE.SLOT.TASK, or SERVICE.NODE.TASK for a global service.
    private static int GetSlot(JsonNode container) =>
        container.GetText("Name").Split('.') is [.., var slot, _]
        && int.TryParse(slot, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    private static void AddContainerSettings(SourceService service, JsonNode? container)
    {
        service
            .Definition.SetText("image", container.GetText("Image"))
            .SetTexts("entrypoint", container.GetTexts("Command"))
            .SetTexts("command", container.GetTexts("Args"))
            .SetEnvironment(container.GetTexts("Env"))
            .SetText("hostname", container.GetText("Hostname"))
            .SetText("user", container.GetText("User"))
            .SetTexts("group_add", container.GetTexts("Groups"))
            .SetText("working_dir", container.GetText("Dir"))
            .Add("init", container.Find("Init") is not null, () => container.IsTrue("Init"))
            .SetFlag("tty", container.IsTrue("TTY"))
            .SetFlag("stdin_open", container.IsTrue("OpenStdin"))
            .SetFlag("read_only", container.IsTrue("ReadOnly"))
            .SetText("stop_signal", container.GetText("StopSignal"))
            .SetDuration("stop_grace_period", container.GetNumber("StopGracePeriod"))
            .SetHealthCheck(container.Find("Healthcheck"))
            .SetLabels(container.GetTextMap("Labels"))
            .SetTexts(
                "extra_hosts",
                container
                    .GetTexts("Hosts")
                    .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    .SelectMany(words => words.Skip(1).Select(host => $"{host}:{words[0]}"))
            )
            .SetTexts("dns", container.GetTexts("DNSConfig.Nameservers"))
            .SetTexts("dns_search", container.GetTexts("DNSConfig.Search"))
            .SetTexts("dns_opt", container.GetTexts("DNSConfig.Options"))
            .SetTextMap("sysctls", container.GetTextMap("Sysctls"))
            .SetCapabilities("cap_add", container.GetTexts("CapabilityAdd"))
            .SetCapabilities("cap_drop", container.GetTexts("CapabilityDrop"))
            .SetTexts("security_opt", container.IsTrue("Privileges.NoNewPrivileges") ? ["no-new-privileges:true"] : [])
            .SetUlimits(container.GetItems("Ulimits"));
        ComposeHostSettingsWriter.AddPassThroughKeys(service.Definition, container);
        foreach (var mount in container.GetItems("Mounts"))
            ResourceSectionWriter.AddMount(service, WithSlotTemplate(service, mount), createsHostPath: false);

        ResourceSectionWriter.WarnOfOthers(service, container, ReadContainerSettings);
        ResourceSectionWriter.WarnOfOthers(service, container.Find("Privileges"), ["NoNewPrivileges"]);
    }

    // An undo has named these volumes by node. Gantry knows the same volumes by slot.
    private static JsonNode WithSlotTemplate(SourceService service, JsonNode mount)
    {
        if (!SwarmVolumeTemplate.IsPerNode(mount.GetText("Source")))
            return mount;

        var copy = mount.DeepClone();
        copy["Source"] = AnonymousVolume.GetNameTemplate(service.FullName, mount.GetText("Target").TrimEnd('/'));
        return copy;
    }

    private static void AddPorts(SourceService service, IEnumerable<JsonNode> ports)
    {
        foreach (var port in ports)
        {
            var (published, target, protocol) = (
                port.GetNumber("PublishedPort"),
                port.GetNumber("TargetPort"),
                port.GetText("Protocol")
            );
            if (port.GetText("PublishMode") == "host")
                service.Definition.Append(
                    "ports",
                    new JsonObject { ["target"] = target, ["mode"] = "host" }
                        .SetNumber("published", published)
                        .SetText("protocol", protocol, "tcp")
                );
            else
                service.Definition.Append(
                    "ports",
                    $"{(published == 0 ? "" : $"{published}:")}{target}{(protocol is "tcp" or "" ? "" : $"/{protocol}")}"
                );
        }
    }

    private static JsonObject ToFileReference(JsonNode reference, string key, string folder)
    {
        var target = reference.GetText("File.Name");
        return new JsonObject { ["source"] = key }
            .SetText("target", target == key || target == folder + key ? "" : target)
            .SetText("uid", reference.GetText("File.UID"), "0")
            .SetText("gid", reference.GetText("File.GID"), "0")
            .SetText(
                "mode",
                ResourceSectionWriter.FormatMode(reference.GetNumber("File.Mode")),
                ResourceSectionWriter.FormatMode(DefaultFileMode)
            );
    }

    private static JsonNode Shorten(JsonObject reference) =>
        reference.Count == 1 ? reference["source"]!.DeepClone() : reference;

    private static JsonObject ToResources(JsonNode? amounts) =>
        new JsonObject()
            .SetCpus("cpus", amounts.GetNumber("NanoCPUs"))
            .SetBytes("memory", amounts.GetNumber("MemoryBytes"))
            .SetNumber("pids", amounts.GetNumber("Pids"))
            .Add("generic_resources", amounts.GetItems("GenericResources").Count > 0, () =>
                new JsonArray([
                    .. amounts
                        .GetItems("GenericResources")
                        .Select(resource => new JsonObject
                        {
                            ["discrete_resource_spec"] = new JsonObject()
                                .SetText("kind", resource.GetText("DiscreteResourceSpec.Kind"))
                                .SetNumber("value", resource.GetNumber("DiscreteResourceSpec.Value")),
                        }),
                ])
            );

    private static JsonObject ToUpdatePolicy(JsonNode? policy) =>
        new JsonObject()
            .Add("parallelism", policy is not null, () => policy.GetNumber("Parallelism"))
            .SetDuration("delay", policy.GetNumber("Delay"))
            .SetText("order", policy.GetText("Order"))
            .SetText("failure_action", policy.GetText("FailureAction"))
            .SetDuration("monitor", policy.GetNumber("Monitor"))
            .Add("max_failure_ratio", policy.GetText("MaxFailureRatio") is not ("" or "0"), () =>
                policy.Find("MaxFailureRatio")!.DeepClone()
            );

    private SourceService Read(SourceStack stack, JsonNode json)
    {
        var (id, fullName, spec) = (json.GetText("ID"), json.GetText("Spec.Name"), json["Spec"]);
        var containers =
            from engine in engines
            from container in engine.FindContainers(ServiceIdLabel, id)
            where container.IsTrue("State.Running")
            orderby GetSlot(container)
            select new SourceContainer(engine, container);
        var service = new SourceService(
            stack,
            fullName.StartsWith($"{stack.Name}_", StringComparison.OrdinalIgnoreCase)
                ? fullName[(stack.Name.Length + 1)..]
                : fullName,
            [.. containers]
        )
        {
            IsGlobal = spec.Find("Mode.Global") is not null,
        };

        // The endpoint also has the numbers that Swarm has chosen, which clients use by now.
        var ports = json.GetItems("Endpoint.Ports") is { Count: > 0 } allocated
            ? allocated
            : spec.GetItems("EndpointSpec.Ports");
        service.Original = new ImportedService(
            fullName,
            [id],
            service.Containers.Any(container => container.IsStateful) ? 0 : 1
        )
        {
            Replicas = service.IsGlobal ? null : (int)spec.GetNumber("Mode.Replicated.Replicas"),
            Settings =
                ports.Count == 0 ? null : new JsonArray([.. ports.Select(port => port.DeepClone())]).ToJsonString(),
        };

        AddContainerSettings(service, spec.Find("TaskTemplate.ContainerSpec"));
        AddFiles(service, spec.Find("TaskTemplate.ContainerSpec"));
        AddPorts(service, ports);
        foreach (
            var attachment in spec.GetItems("TaskTemplate.Networks") is { Count: > 0 } current
                ? current
                : spec.GetItems("Networks")
        )
            ResourceSectionWriter.AddNetwork(
                service,
                FindNetwork(attachment.GetText("Target")),
                attachment.GetTexts("Aliases")
            );
        ResourceSectionWriter.CompleteNetworks(service);
        service
            .Definition.SetMap(
                "logging",
                new JsonObject()
                    .SetText("driver", spec.GetText("TaskTemplate.LogDriver.Name"))
                    .SetTextMap("options", spec.GetTextMap("TaskTemplate.LogDriver.Options"))
            )
            .SetMap("deploy", ToDeploySection(service, spec));
        CheckTasks(service, id);
        return service;
    }

    private void AddFiles(SourceService service, JsonNode? container)
    {
        foreach (var secret in container.GetItems("Secrets"))
        {
            var (name, target) = (secret.GetText("SecretName"), secret.GetText("File.Name"));
            var key = service.Stack.Declare("secrets", name, new JsonObject { ["external"] = true });
            service.Definition.Append("secrets", Shorten(ToFileReference(secret, key, "/run/secrets/")));
            service.SecretPaths[name] = target.StartsWith('/') ? target : $"/run/secrets/{target}";
            if (
                swarm.FindObject("Secrets", "ID", secret.GetText("SecretID")) is var stored
                && (stored.Find("Spec.Templating") ?? stored.Find("Spec.Driver")) is not null
            )
                service.Warn(
                    $"Secret {name} has a template or a driver. All tasks get the value that one of them has now."
                );
        }

        foreach (var config in container.GetItems("Configs").Where(reference => reference["File"] is not null))
        {
            var (name, stored) = (
                config.GetText("ConfigName"),
                swarm.FindObject("Configs", "ID", config.GetText("ConfigID"))
            );
            var declaration = new JsonObject()
                .SetText("template_driver", stored.GetText("Spec.Templating.Name"))
                .SetLabels(stored.GetTextMap("Spec.Labels"));
            service.Definition.Append(
                "configs",
                Shorten(ToFileReference(config, service.Stack.Declare("configs", name, declaration), "/"))
            );
            service.Stack.Configs[name] = Convert.FromBase64String(stored.GetText("Spec.Data"));
        }
    }

    private JsonObject ToDeploySection(SourceService service, JsonNode? spec)
    {
        var task = spec.Find("TaskTemplate");
        var added = spec.GetTextMap("Labels").GetValueOrDefault(ImportedService.AddedConstraintsLabel, "").Split(' ');
        var placement = new JsonObject()
            .SetTexts(
                "constraints",
                task.GetTexts("Placement.Constraints").Except(added).Select(_constraints.Translate)
            )
            .SetNumber("max_replicas_per_node", task.GetNumber("Placement.MaxReplicas"));
        foreach (var preference in task.GetItems("Placement.Preferences"))
            placement.Append(
                "preferences",
                new JsonObject().SetText("spread", preference.GetText("Spread.SpreadDescriptor"))
            );

        return new JsonObject()
            .SetText("mode", service.IsGlobal ? "global" : "")
            .Add("replicas", service.Original!.Replicas is not (null or 1), () => service.Original.Replicas)
            .SetText("endpoint_mode", spec.GetText("EndpointSpec.Mode"), "vip")
            .SetLabels(spec.GetTextMap("Labels"))
            .SetMap("placement", placement)
            .SetMap(
                "resources",
                new JsonObject()
                    .SetMap("limits", ToResources(task.Find("Resources.Limits")))
                    .SetMap("reservations", ToResources(task.Find("Resources.Reservations")))
            )
            .SetMap(
                "restart_policy",
                new JsonObject()
                    .SetText("condition", task.GetText("RestartPolicy.Condition"), "any")
                    .SetDuration("delay", task.GetNumber("RestartPolicy.Delay"))
                    .SetNumber("max_attempts", task.GetNumber("RestartPolicy.MaxAttempts"))
                    .SetDuration("window", task.GetNumber("RestartPolicy.Window"))
            )
            .SetMap("update_config", ToUpdatePolicy(spec.Find("UpdateConfig")))
            .SetMap("rollback_config", ToUpdatePolicy(spec.Find("RollbackConfig")));
    }

    // The engine does not list Swarm's own records of the networks host and bridge, but tasks name them.
    private JsonNode FindNetwork(string id) =>
        swarm.FindObject("Networks", "Id", id)
        ?? swarm
            .Json.GetItems("Tasks")
            .SelectMany(task => task.GetItems("NetworksAttachments"))
            .FirstOrDefault(attachment => attachment.GetText("Network.ID") == id)
            .Find("Network.Spec")
        ?? new JsonObject { ["Name"] = id };

    // Only running containers show where the data is, and that the service can run at all.
    private void CheckTasks(SourceService service, string id)
    {
        var tasks = swarm
            .Json.GetItems("Tasks")
            .FindAll(task => task.GetText("ServiceID") == id && task.GetText("DesiredState") is "running" or "ready");
        var outside = tasks
            .Select(task => task.GetText("NodeID"))
            .Where(node => node.Length > 0 && engines.All(engine => engine.SwarmNodeId != node))
            .Distinct()
            .ToList();
        var wanted = service.Original!.Replicas ?? tasks.Count;
        foreach (var node in outside.Select(node => swarm.FindObject("Nodes", "ID", node)))
            service.Refuse(
                $"It runs on {node.GetText("Description.Hostname")} ({node.GetText("Status.Addr")}), which is not a ready node of Gantry that accepts operations. Add it with 'gantry node add'."
            );
        if (outside.Count == 0 && service.Containers.Count != wanted)
            service.Refuse(
                $"{service.Containers.Count} of its {wanted} tasks are running. Wait for them, or scale the service to 0."
            );
    }
}
