using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Importing;
using Gantry.Model.Json;

namespace Gantry.Compose.Importing;

/// <summary>Converts the containers of Compose projects to stacks. Pure.</summary>
/// <remarks>The engine has merged each image's settings into its containers. They are left out again.</remarks>
public sealed class ComposeProjectReader(EngineInventory engine)
{
    private const string ProjectLabel = "com.docker.compose.project";
    private const string ServiceLabel = "com.docker.compose.service";
    private const string SecretFolder = "/run/secrets/";

    private const int MaxPathsShown = 5;

    private static readonly string[] DisposableFolders =
    [
        "/tmp/",
        "/run/",
        "/var/tmp/",
        "/var/run/",
        "/var/cache/",
        "/var/log/",
        "/dev/",
    ];

    public List<SourceStack> Read()
    {
        var projects =
            from container in engine.Json.GetItems("Containers")
            let labels = container.GetTextMap("Config.Labels")
            where labels.ContainsKey(ServiceLabel) && labels.GetValueOrDefault("com.docker.compose.oneoff") != "True"
            orderby labels[ServiceLabel], container.GetText("Name").Length, container.GetText("Name")
            group new SourceContainer(engine, container) by labels.GetValueOrDefault(ProjectLabel, "");
        return
        [
            .. projects
                .OrderBy(project => project.Key, StringComparer.Ordinal)
                .Select(project => Read(project.Key, [.. project])),
        ];
    }

    private static string GetLabel(SourceContainer container, string label) =>
        container.Json.GetTextMap("Config.Labels").GetValueOrDefault(label, "");

    // Each entry is SERVICE:CONDITION:RESTART. Compose 1 and early versions of 2 write less, or nothing.
    private static IEnumerable<string[]> GetDependencies(SourceContainer container) =>
        GetLabel(container, "com.docker.compose.depends_on")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Order(StringComparer.Ordinal)
            .Select(entry => entry.Split(':'));

    private static int GetDepth(string service, ILookup<string, SourceContainer> services, int limit) =>
        limit == 0
            ? 0
            : services[service]
                .Take(1)
                .SelectMany(GetDependencies)
                .Select(dependency => 1 + GetDepth(dependency[0], services, limit - 1))
                .DefaultIfEmpty()
                .Max();

    private static void AddDependencies(SourceService service, ILookup<string, SourceContainer> services)
    {
        // Nothing may wait for a service that stays stopped.
        foreach (
            var dependency in GetDependencies(service.Containers[0])
                .Where(dependency => services[dependency[0]].Any(container => container.IsRunning))
        )
            service.Definition.GetOrAddMap("depends_on")[dependency[0]] = new JsonObject()
                .SetText("condition", dependency.ElementAtOrDefault(1) ?? "service_started")
                .SetFlag("restart", dependency.ElementAtOrDefault(2) == "true");
    }

    private static void AddProcess(SourceService service, JsonNode? config, JsonNode? image)
    {
        // A new entrypoint discards the command of the image.
        var hasEntrypoint = !config.GetTexts("Entrypoint").SequenceEqual(image.GetTexts("Entrypoint"));
        service
            .Definition.SetText("image", config.GetText("Image"))
            .Add("entrypoint", hasEntrypoint, () => ComposeDocumentBuilder.WriteTexts(config.GetTexts("Entrypoint")))
            .SetTexts(
                "command",
                hasEntrypoint || !config.GetTexts("Cmd").SequenceEqual(image.GetTexts("Cmd"))
                    ? config.GetTexts("Cmd")
                    : []
            )
            .SetEnvironment(config.GetTexts("Env").Except(image.GetTexts("Env")))
            .SetText("user", config.GetText("User"), image.GetText("User"))
            .SetText("working_dir", config.GetText("WorkingDir"), image.GetText("WorkingDir"))
            .SetText("domainname", config.GetText("Domainname"))
            .SetFlag("tty", config.IsTrue("Tty"))
            .SetFlag("stdin_open", config.IsTrue("OpenStdin"))
            .SetText("stop_signal", config.GetText("StopSignal"), image.GetText("StopSignal"))
            .SetText("stop_grace_period", config.GetText("StopTimeout") + "s", "s")
            .SetHealthCheck(
                JsonNode.DeepEquals(config.Find("Healthcheck"), image.Find("Healthcheck"))
                    ? null
                    : config.Find("Healthcheck")
            )
            .SetLabels(config.GetTextMap("Labels").Except(image.GetTextMap("Labels")));
    }

    // Compose binds a secret that comes from a file, and copies one that comes from a variable into the container.
    private static void AddSecrets(SourceService service)
    {
        var container = service.Containers[0];
        var mounts = container.Json.GetItems("Mounts").ToDictionary(mount => mount.GetText("Destination"));
        foreach (
            var path in container
                .Json.GetItems("Changes")
                .Select(change => change.GetText("Path"))
                .Union(mounts.Keys)
                .Order(StringComparer.Ordinal)
        )
        {
            if (
                !container.IsRunning
                || !path.StartsWith(SecretFolder, StringComparison.Ordinal)
                || !path[SecretFolder.Length..].All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.')
                || (
                    mounts.GetValueOrDefault(path) is { } mount
                    && (mount.IsTrue("RW") || mount.GetText("Type") != "bind")
                )
            )
                continue;

            // Two services may have different secrets under one name.
            var (file, source) = (path[SecretFolder.Length..], mounts.GetValueOrDefault(path).GetText("Source"));
            var name = service.Stack.Services.Exists(other =>
                other.SecretPaths.ContainsValue(path) && GetMountSource(other, path) != source
            )
                ? $"{service.FullName}_{file}"
                : $"{service.Stack.Name}_{file}";
            var key = service.Stack.Declare("secrets", name, new JsonObject { ["external"] = true });
            service.Definition.Append(
                "secrets",
                key == file ? JsonValue.Create(key) : new JsonObject { ["source"] = key, ["target"] = file }
            );
            service.SecretPaths[name] = path;
        }
    }

    private static string GetMountSource(SourceService service, string path) =>
        service
            .Containers[0]
            .Json.GetItems("Mounts")
            .Find(mount => mount.GetText("Destination") == path)
            .GetText("Source");

    private static void AddMounts(SourceService service, JsonNode? image)
    {
        var container = service.Containers[0].Json;
        foreach (
            var point in container
                .GetItems("Mounts")
                .OrderBy(mount => mount.GetText("Destination"), StringComparer.Ordinal)
        )
        {
            var (type, target) = (point.GetText("Type"), point.GetText("Destination"));
            var isUnnamed = SourceContainer.IsGeneratedName(point.GetText("Name"));
            if (
                service.SecretPaths.ContainsValue(target)
                || (isUnnamed && image.GetMembers("Volumes").Exists(volume => volume.Key.TrimEnd('/') == target))
            )
                continue;

            var mount = container
                .GetItems("HostConfig.Mounts")
                .Find(other => other.GetText("Target") == target)
                ?.DeepClone()
                ?? new JsonObject();
            mount["Type"] = type;
            mount["Source"] = isUnnamed ? "" : point.GetText(type == "volume" ? "Name" : "Source");
            mount["Target"] = target;
            mount["ReadOnly"] = !point.IsTrue("RW");
            if (type == "bind")
                mount["BindOptions"] = new JsonObject
                {
                    ["Propagation"] = point.GetText("Propagation"),
                    ["SeLinux"] = point.GetText("Mode").Split(',').FirstOrDefault(option => option is "z" or "Z"),
                };
            if (type != "tmpfs" || !container.GetTextMap("HostConfig.Tmpfs").ContainsKey(target))
                ResourceSectionWriter.AddMount(service, mount, createsHostPath: true);
        }
    }

    private static void WarnOfChangedFiles(SourceService service)
    {
        // The list has every parent of a changed path, and the mount points.
        var container = service.Containers[0].Json;
        var changes = container.GetItems("Changes").ConvertAll(change => change.GetText("Path"));
        var parents = changes.Select(path => path[..path.LastIndexOf('/')]).ToHashSet();
        var files = changes
            .Except(parents)
            .Except(container.GetItems("Mounts").Select(mount => mount.GetText("Destination")))
            .Where(path =>
                !DisposableFolders.Any(folder => $"{path}/".StartsWith(folder, StringComparison.Ordinal))
                && !path.Contains("/__pycache__", StringComparison.Ordinal)
                && !path.EndsWith("/docker-init", StringComparison.Ordinal)
            )
            .Order(StringComparer.Ordinal)
            .ToList();
        if (files.Count > 0)
            service.Warn(
                $"Files outside its volumes stay in the old container: {string.Join(", ", files.Take(MaxPathsShown))}{(files.Count > MaxPathsShown ? $" and {files.Count - MaxPathsShown} more" : "")}. See 'docker diff {service.Containers[0].ShortId}'."
            );
    }

    private SourceStack Read(string project, List<SourceContainer> containers)
    {
        var stack = new SourceStack(project);
        var services = containers.ToLookup(container => GetLabel(container, ServiceLabel));
        foreach (var replicas in services)
        {
            var running = replicas.Where(container => container.IsRunning).ToList();
            var service = new SourceService(stack, replicas.Key, [.. running, .. replicas.Except(running)]);
            var container = service.Containers[0];
            service.Original = new ImportedService(
                service.FullName,
                [.. running.Select(each => each.Id)],
                (2 * GetDepth(service.Name, services, services.Count)) + (container.IsStateful ? 0 : 1)
            )
            {
                Settings = container.Json.Find("HostConfig.RestartPolicy")?.ToJsonString(),
                StoppedIds = [.. replicas.Except(running).Select(each => each.Id)],
            };

            var image = engine.FindObject("Images", "Id", container.ImageId).Find("Config");
            AddProcess(service, container.Json["Config"], image);
            ComposeHostSettingsWriter.Add(service, containers);
            AddSecrets(service);
            AddMounts(service, image);
            AddNetworks(service, containers);
            AddDependencies(service, services);
            WarnOfChangedFiles(service);
            if (running.Count != 1)
                service.Definition.GetOrAddMap("deploy")["replicas"] = running.Count;
            if (running.Count == 0)
                service.Warn("It does not run, so it gets 0 replicas.");
            stack.Services.Add(service);
        }

        return stack;
    }

    private void AddNetworks(SourceService service, List<SourceContainer> project)
    {
        var container = service.Containers[0];
        var (name, hostname) = (
            container.Json.GetText("Name").TrimStart('/'),
            container.Json.GetText("Config.Hostname")
        );
        var hasOwnNetwork =
            service.Definition["network_mode"] is null && container.Json.GetText("HostConfig.NetworkMode") != "host";
        service.Definition.SetText(
            "hostname",
            hasOwnNetwork && service.Definition["uts"] is null ? hostname : "",
            container.ShortId
        );

        // The name that Compose generates is kept only if a container may connect to it.
        var isGenerated = name.Replace('_', '-')
            .StartsWith($"{service.FullName.Replace('_', '-')}-", StringComparison.Ordinal);
        if (
            service.Containers.Count == 1
            && (
                !isGenerated
                || project.Exists(other =>
                    $"{other.Json.Find("Config.Env")}{other.Json.Find("Config.Cmd")}".Contains(
                        name,
                        StringComparison.Ordinal
                    )
                )
            )
        )
            service.Definition.SetText("container_name", name);

        foreach (var (network, endpoint) in container.Json.GetMembers("NetworkSettings.Networks"))
        {
            ResourceSectionWriter.AddNetwork(
                service,
                engine.FindObject("Networks", "Name", network)
                    ?? new JsonObject { ["Name"] = network, ["Driver"] = "bridge" },
                endpoint.GetTexts("Aliases").Except([name, container.ShortId])
            );
            if (
                endpoint.GetText("IPAMConfig.IPv4Address") + endpoint.GetText("IPAMConfig.IPv6Address") is
                { Length: > 0 }
            )
                service.Warn(
                    $"It loses its fixed address on network {network}, whose subnet the old network still has."
                );
            if (endpoint.GetItems("Links").Count > 0)
                service.Warn(
                    $"Its links are not carried over: {string.Join(", ", endpoint.GetTexts("Links"))}. Use network aliases."
                );
        }

        ResourceSectionWriter.CompleteNetworks(service);
    }
}
