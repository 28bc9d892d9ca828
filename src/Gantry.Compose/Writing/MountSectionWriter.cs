using System.Text.Json.Nodes;
using Gantry.Compose.Values;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes the mounts of a service.</summary>
internal static class MountSectionWriter
{
    /// <summary>Only the short form of a tmpfs supports mount(8) options.</summary>
    public static bool IsShort(Mount mount) => mount is { Type: MountType.Tmpfs, TmpfsOptions: not null };

    public static string FormatShortSyntax(Mount mount)
    {
        var options = new List<string>();
        if (mount.SizeBytes > 0)
            options.Add($"size={mount.SizeBytes}");
        if (mount.Mode > 0)
            options.Add($"mode={NumberParser.FormatMode(mount.Mode)}");
        options.Add(mount.TmpfsOptions ?? "");
        return $"{mount.Target}:{string.Join(',', options)}";
    }

    public static JsonObject ToJson(Mount mount, StackSpec stack)
    {
        var tree = new JsonObject { ["target"] = WriteText(mount.Target), ["type"] = FormatType(mount.Type) };
        tree.Add("read_only", mount.ReadOnly, () => true);
        tree.Add("source", mount.Source is not null, () =>
            WriteText(
                mount.Type is not MountType.Volume
                    ? mount.ProjectPath ?? mount.Source!
                    : GetVolumeKey(mount.Source!, stack)
            )
        );

        var bind = new JsonObject()
            .Add("create_host_path", mount.Type is MountType.Bind && !mount.CreateHostPath, () => false)
            .Add("propagation", mount.Propagation is not null, () => mount.Propagation)
            .Add("recursive", mount.Recursive is not null, () => mount.Recursive)
            .Add("selinux", mount.SeLinux is not null, () => mount.SeLinux);
        var tmpfs = new JsonObject()
            .Add("mode", mount.Mode > 0, () => NumberParser.FormatMode(mount.Mode))
            .Add("size", mount.SizeBytes > 0, () => WriteBytes(mount.SizeBytes));
        var volume = new JsonObject()
            .Add("labels", mount.Labels.Count > 0, () => WriteTexts(mount.Labels))
            .Add("nocopy", mount.NoCopy, () => true)
            .Add("subpath", mount.Subpath is not null, () => WriteText(mount.Subpath!));
        return tree.Add("bind", bind.Count > 0, () => bind)
            .Add("tmpfs", tmpfs.Count > 0, () => tmpfs)
            .Add(FormatType(mount.Type), volume.Count > 0, () => volume);
    }

    private static string FormatType(MountType type) => type.ToString().ToLowerInvariant();
}
