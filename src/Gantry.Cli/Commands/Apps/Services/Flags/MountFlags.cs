using System.Text.Json.Nodes;
using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>Applies the values of <c>--mount</c>, <c>--secret</c> and <c>--config</c>.</summary>
internal static class MountFlags
{
    /// <summary>Replaces the mount that has the same target.</summary>
    /// <param name="isShared">Whether another stack has a volume of this name.</param>
    public static void AddMount(SingleServiceFile file, string text, Func<string, bool> isShared)
    {
        var fields = new FieldList(text);
        var (type, source) = (fields.Take("type")?.ToLowerInvariant() ?? "volume", fields.Take("source", "src"));
        var target = fields.TakeRequired("target", "dst", "destination");
        var mount = new JsonObject
        {
            ["type"] = SingleServiceFile.Quote(type),
            ["target"] = SingleServiceFile.Quote(target),
        };
        if (fields.TakeSwitch("readonly", "ro"))
            mount["read_only"] = true;
        if (source is { Length: > 0 })
            mount["source"] =
                type == "volume"
                    ? DeclareVolume(file, source, fields, isShared(source))
                    : SingleServiceFile.Quote(source);
        fields.MoveTo(mount, "consistency");
        if (ReadOptions(type, fields) is { Count: > 0 } options)
            mount[type] = options;
        fields.RejectRest();
        RemoveMount(file, target);
        file.GetList("volumes").Add((JsonNode)mount);
    }

    /// <param name="text">The target, or the fields that have added the mount.</param>
    /// <returns>Whether the service had it.</returns>
    public static bool RemoveMount(SingleServiceFile file, string text)
    {
        var target = text.StartsWith('/') ? text : new FieldList(text).Take("target", "dst", "destination") ?? text;
        return file.GetList("volumes").RemoveAll(m => $"{m?["target"]}".TrimEnd('/') == target.TrimEnd('/')) > 0;
    }

    /// <param name="section"><c>secrets</c> or <c>configs</c>.</param>
    public static void AddFile(SingleServiceFile file, string section, string text)
    {
        var fields = FieldList.Parse(text, "source");
        var source = fields.TakeRequired("source", "src");
        var mount = new JsonObject
        {
            ["source"] = file.Declare(section, source, new JsonObject { ["external"] = true }),
            ["target"] = SingleServiceFile.Quote(
                fields.Take("target") ?? (section == "configs" ? $"/{source}" : source)
            ),
        };
        foreach (var key in (string[])["uid", "gid", "mode"])
            fields.MoveTo(mount, key);
        fields.RejectRest();
        file.GetList(section).Add((JsonNode)mount);
    }

    /// <inheritdoc cref="AddFile" path="/param"/>
    /// <inheritdoc cref="RemoveMount" path="/returns"/>
    public static bool RemoveFile(SingleServiceFile file, string section, string text)
    {
        var fields = FieldList.Parse(text, "source");
        var (key, target) = (file.FindKey(section, fields.TakeRequired("source", "src")), fields.Take("target"));
        return file.GetList(section)
                .RemoveAll(m =>
                    $"{m?["source"]}" == key
                    && (target is null || ToPath($"{m?["target"] ?? m?["source"]}") == ToPath(target))
                ) > 0;

        string ToPath(string path) =>
            path.StartsWith('/') ? path : $"{(section == "secrets" ? "/run/secrets" : "")}/{path}";
    }

    // As in docker, the driver and its options apply only if the volume does not exist yet.
    private static string DeclareVolume(SingleServiceFile file, string name, FieldList fields, bool isShared)
    {
        var volume = new JsonObject
        {
            ["driver_opts"] = fields.TakeMap("volume-opt"),
            ["labels"] = fields.TakeMap("volume-label"),
        };
        fields.MoveTo(volume, "driver", "volume-driver");
        return file.Declare("volumes", name, isShared ? new JsonObject { ["external"] = true } : volume);
    }

    private static JsonObject ReadOptions(string type, FieldList fields)
    {
        var options = new JsonObject();
        switch (type)
        {
            case "bind":
                // Unlike compose, --mount does not create a missing source.
                options["create_host_path"] = false;
                fields.MoveTo(options, "propagation", "bind-propagation");
                fields.MoveTo(options, "recursive", "bind-recursive");
                if (fields.TakeSwitch("bind-nonrecursive"))
                    options["recursive"] = "disabled";
                break;
            case "tmpfs":
                fields.MoveTo(options, "size", "tmpfs-size");
                fields.MoveTo(options, "mode", "tmpfs-mode");
                break;
            case "volume":
                fields.MoveTo(options, "subpath", "volume-subpath");
                if (fields.TakeSwitch("volume-nocopy"))
                    options["nocopy"] = true;
                if (fields.TakeMap("volume-label") is { Count: > 0 } labels)
                    options["labels"] = labels;
                break;
            default:
                fields.MoveTo(options, "subpath", "image-subpath");
                break;
        }

        return options;
    }
}
