using System.Text.Json.Nodes;
using Gantry.Model.Json;

namespace Gantry.Compose.Importing;

/// <summary>Writes the mounts and networks of an imported service. Swarm and Compose describe them alike.</summary>
internal static class ResourceSectionWriter
{
    /// <param name="mount">The engine's <c>Mount</c>, as in a Swarm service or in <c>HostConfig.Mounts</c>.</param>
    /// <param name="createsHostPath">False: a missing folder of a bind mount is an error, as in Swarm.</param>
    public static void AddMount(SourceService service, JsonNode mount, bool createsHostPath)
    {
        var (type, source, target) = (mount.GetText("Type"), mount.GetText("Source"), mount.GetText("Target"));
        if (type is not ("volume" or "bind" or "tmpfs"))
        {
            service.Refuse($"The mount at {target} has the type '{type}', which Gantry does not import.");
            return;
        }

        if (type == "volume" && source.Length > 0)
            source = service.Stack.Declare(
                "volumes",
                source,
                DescribeVolume(service, source, mount.Find("VolumeOptions"))
            );

        var options = new JsonObject()
            .SetText("propagation", mount.GetText("BindOptions.Propagation"), "rprivate")
            .SetText("selinux", mount.GetText("BindOptions.SeLinux"))
            .SetText("recursive", mount.IsTrue("BindOptions.NonRecursive") ? "disabled" : "")
            .SetFlag("nocopy", mount.IsTrue("VolumeOptions.NoCopy"))
            .SetText("subpath", mount.GetText("VolumeOptions.Subpath"))
            .SetBytes("size", mount.GetNumber("TmpfsOptions.SizeBytes"))
            .SetText("mode", FormatMode(mount.GetNumber("TmpfsOptions.Mode")));
        if (type == "bind" && !createsHostPath)
            options["create_host_path"] = false;

        var isReadOnly = mount.IsTrue("ReadOnly");
        if (
            options.Count == 0
            && type != "tmpfs"
            && source.Length > 1
            && !$"{source}{target}".Contains(':', StringComparison.Ordinal)
        )
            service.Definition.Append("volumes", $"{source}:{target}{(isReadOnly ? ":ro" : "")}");
        else
            service.Definition.Append(
                "volumes",
                new JsonObject { ["type"] = type }
                    .SetText("source", source)
                    .SetText("target", target)
                    .SetFlag("read_only", isReadOnly)
                    .SetMap(type, options)
            );
    }

    /// <param name="network">The result of inspecting it.</param>
    public static void AddNetwork(SourceService service, JsonNode network, IEnumerable<string> aliases)
    {
        var (name, driver) = (network.GetText("Name"), network.GetText("Driver"));
        if (name is "host" or "bridge" or "none")
        {
            service.Definition["network_mode"] = name;
            return;
        }

        if (driver is not ("overlay" or "bridge"))
            service.Refuse($"Network {name} has the driver '{driver}', which Gantry does not import.");

        // The mesh encrypts all traffic, and chooses the MTU.
        var options = network
            .GetTextMap("Options")
            .Keys.Where(option =>
                option
                    is not (
                        "encrypted"
                        or "com.docker.network.driver.overlay.vxlanid_list"
                        or "com.docker.network.enable_ipv4"
                        or "com.docker.network.enable_ipv6"
                    )
            )
            .ToList();
        if (options.Count > 0 && !service.Stack.GetDeclared("networks").Contains(name))
            service.Stack.Warnings.Add($"Network {name} loses its options: {string.Join(", ", options)}.");

        var declaration = new JsonObject()
            .SetFlag("internal", network.IsTrue("Internal"))
            .SetFlag("attachable", network.IsTrue("Attachable"))
            .SetFlag("enable_ipv6", network.IsTrue("EnableIPv6"))
            .SetLabels(network.GetTextMap("Labels"));
        service.Definition.GetOrAddMap("networks")[service.Stack.Declare("networks", name, declaration)] =
            new JsonObject().SetTexts("aliases", aliases.Where(alias => alias != service.Name).Distinct());
    }

    /// <summary>Writes <c>networks</c> in its shortest form. Call it after all networks are added.</summary>
    public static void CompleteNetworks(SourceService service)
    {
        var networks = service.Definition.GetMembers("networks");
        if (networks.Count == 0 && service.Definition["network_mode"] is null)
            service.Stack.Declare("networks", $"{service.Stack.Name}_default", []);
        if (networks.Exists(network => network.Value is JsonObject { Count: > 0 }))
            return;

        service.Definition.Remove("networks");
        if (networks is not [{ Key: "default" }])
            service.Definition.SetTexts("networks", networks.Select(network => network.Key));
    }

    /// <summary>Reports the members that are set, but that the import has not read.</summary>
    public static void WarnOfOthers(SourceService service, JsonNode? section, IReadOnlyCollection<string> known)
    {
        var others = (section as JsonObject ?? [])
            .Where(member => !known.Contains(member.Key) && IsSet(member.Value))
            .Select(member => member.Key)
            .ToList();
        if (others.Count > 0)
            service.Warn($"These settings are not carried over: {string.Join(", ", others)}.");
    }

    /// <returns>Octal; empty for 0.</returns>
    public static string FormatMode(long mode) => mode == 0 ? "" : $"0{Convert.ToString(mode, 8)}";

    private static bool IsSet(JsonNode? value) =>
        value switch
        {
            JsonObject map => map.Any(member => IsSet(member.Value)),
            JsonArray list => list.Any(IsSet),
            _ => $"{value}" is not ("" or "0" or "false" or "default"),
        };

    // The volume as it exists counts: the engine ignores the options of a mount if the volume is there already.
    private static JsonObject DescribeVolume(SourceService service, string name, JsonNode? requested)
    {
        var existing = service
            .Containers.Select(container => container.Engine.FindObject("Volumes", "Name", name))
            .FirstOrDefault(volume => volume is not null);
        return new JsonObject()
            .SetText("driver", existing?.GetText("Driver") ?? requested.GetText("DriverConfig.Name"), "local")
            .SetTextMap("driver_opts", existing?.GetTextMap("Options") ?? requested.GetTextMap("DriverConfig.Options"))
            .SetLabels((existing ?? requested).GetTextMap("Labels"));
    }
}
