using System.Text.Json.Nodes;
using Gantry.Model.Json;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Importing;

/// <summary>A container of a service that is imported.</summary>
/// <param name="Json">The result of inspecting it.</param>
public sealed record SourceContainer(EngineInventory Engine, JsonNode Json)
{
    public string Id => Json.GetText("Id");

    /// <summary>The beginning of its ID, which is also its default hostname.</summary>
    public string ShortId => Id[..12];

    public bool IsRunning => Json.IsTrue("State.Running");

    public string ImageId => Json.GetText("Image");

    /// <summary>Whether it can write to a volume or to a folder of its node.</summary>
    public bool IsStateful =>
        Json.GetItems("Mounts").Exists(mount => mount.IsTrue("RW") && mount.GetText("Type") is "volume" or "bind");

    /// <summary>Whether it uses files or devices that other nodes may not have. The engine's socket is everywhere.</summary>
    public bool UsesHostFiles(IEnumerable<string> exceptTargets) =>
        Json.GetItems("HostConfig.Devices").Count > 0
        || Json.GetItems("Mounts")
            .Exists(mount =>
                mount.GetText("Type") == "bind"
                && !mount.GetText("Source").EndsWith("/docker.sock", StringComparison.Ordinal)
                && !exceptTargets.Contains(mount.GetText("Destination"))
            );

    /// <summary>Returns the volumes that it mounts and whose data is on its node.</summary>
    public IEnumerable<(string Name, string Path, bool IsUnnamed)> GetLocalVolumes() =>
        from mount in Json.GetItems("Mounts")
        let name = mount.GetText("Name")
        let volume = Engine.FindObject("Volumes", "Name", name)
        where
            volume is not null
            && new VolumeSpec(name)
            {
                Driver = volume.GetText("Driver"),
                Options = volume.GetTextMap("Options"),
            }.IsLocal
        orderby mount.GetText("Destination")
        select (name, mount.GetText("Destination").TrimEnd('/'), IsGeneratedName(name));

    /// <summary>Whether the engine has named this volume.</summary>
    public static bool IsGeneratedName(string volume) => volume.Length == 64 && volume.All(char.IsAsciiHexDigitLower);
}
