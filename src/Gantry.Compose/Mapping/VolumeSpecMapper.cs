using Gantry.Compose.Values;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a top-level volume.</summary>
internal static class VolumeSpecMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<VolumeSpec>> Table = new(
        "volumes.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<VolumeSpec>, YamlValue>>
        {
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.ReadOptionalString() ?? d.Value.Driver },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { Options = v.ReadStringMap() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.ReadBool() ?? false },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) => d.Value = d.Value with { Name = VolumeNameMapper.Read(v) ?? d.Value.Name },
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
            return volume with
            {
                Options = new SortedDictionary<string, string>(volume.Options.ToDictionary(), StringComparer.Ordinal)
                {
                    ["device"] = path,
                },
            };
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

    public static bool IsBind(string options) => options.Split(',').Any(o => o.Trim() is "bind" or "rbind");
}
