using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a top-level volume.</summary>
internal static class VolumeSpecMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<VolumeSpec>> SharedTable = new(
        "volumes.*.x-gantry.shared",
        new Dictionary<string, Action<ImmutableRecordBuilder<VolumeSpec>, YamlValue>>
        {
            ["node"] = static (d, v) => d.Value = d.Value with { SharedOn = v.ReadNonEmptyString() },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<VolumeSpec>> ExtensionTable = new(
        "volumes.*.x-gantry",
        new Dictionary<string, Action<ImmutableRecordBuilder<VolumeSpec>, YamlValue>> { ["shared"] = ReadShared }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<VolumeSpec>> Table = new(
        "volumes.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<VolumeSpec>, YamlValue>>
        {
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.ReadOptionalString() ?? d.Value.Driver },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { Options = v.ReadStringMap() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.ReadBool() ?? false },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) => d.Value = d.Value with { Name = VolumeNameMapper.Read(v) ?? d.Value.Name },
            ["x-gantry"] = static (d, v) => ExtensionTable.Read(v, d),
        }
    );

    /// <summary>
    /// Resolves the path of a local volume with <c>o: bind</c>. It is really a bind mount: its device is a host path
    /// relative to the project folder, and the model gets the absolute path.
    /// </summary>
    public static VolumeSpec WithHostPath(VolumeSpec volume, YamlValue value, Bundle bundle)
    {
        if (
            !volume.Options.TryGetValue("device", out var device)
            || !volume.Options.TryGetValue("o", out var options)
            || !IsBind(options)
            || volume.Driver is not "local"
        )
            return volume;
        if (
            PathNormalizer.Resolve(device, bundle.ProjectDirectory, bundle.Variables.GetValueOrDefault("HOME")) is
            { } path
        )
        {
            ClientPathRules.WarnIfInProject(
                value,
                path,
                bundle,
                "To send it, mount it in the service with a relative path, instead of this volume."
            );
            return volume with
            {
                Options = new SortedDictionary<string, string>(volume.Options.ToDictionary(), StringComparer.Ordinal)
                {
                    ["device"] = path,
                },
            };
        }
        var reason = PathNormalizer.IsWindowsPath(bundle.ProjectDirectory)
            ? "nodes cannot mount a folder on Windows"
            : "the project directory or HOME is unknown";
        value.ReportError(
            "bad_volume",
            $"{value.Path}: cannot resolve the path {ComposeProblemCollector.Quote(device)}, because {reason}.",
            "Use an absolute path."
        );
        return volume;
    }

    /// <summary>A shared volume outlives its stack, so the stack uses it as an external one.</summary>
    /// <param name="volume">With its full name.</param>
    public static VolumeSpec CompleteShared(VolumeSpec volume, YamlValue value)
    {
        if (volume.SharedOn is null)
            return volume;

        if (
            volume is not { Driver: "local", Options.Count: 0, Labels.Count: 0 }
            || VolumeNameTemplate.IsTemplate(volume.Name)
        )
            value.ReportError(
                "conflict",
                $"{value.Path} is shared, so it cannot have a driver, driver options, labels or a template in its name.",
                "Remove them, or remove `x-gantry.shared`."
            );
        return volume with { External = true };
    }

    public static bool IsBind(string options) => options.Split(',').Any(o => o.Trim() is "bind" or "rbind");

    private static void ReadShared(ImmutableRecordBuilder<VolumeSpec> volume, YamlValue value)
    {
        if (value.Node is YamlNode.Mapping)
            SharedTable.Read(value, volume);
        if (volume.Value.SharedOn is null)
            value.ReportError(
                "bad_volume",
                $"{value.Path} needs the node that keeps the data.",
                "Write `shared: {node: NAME}`."
            );
    }
}
