using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>The top-level keys of a compose file.</summary>
internal static class TopLevelSectionMapper
{
    public static readonly ComposeKeyTable<TopLevelSections> Table = new(
        "",
        new Dictionary<string, Action<TopLevelSections, YamlValue>>
        {
            // Read before everything else, because interpolation needs it.
            ["name"] = static (_, _) => { },
            // Resolved before the files are merged.
            ["include"] = static (_, _) => { },
            ["version"] = static (_, v) =>
                v.Log.Warn(
                    v.Position,
                    "version_obsolete",
                    "The key 'version' is obsolete and has no effect.",
                    "Remove it."
                ),
            ["services"] = static (d, v) => d.Services = v,
            ["networks"] = static (d, v) => d.Networks = v,
            ["secrets"] = static (d, v) => d.Secrets = v,
            ["configs"] = static (d, v) => d.Configs = v,
            ["volumes"] = static (d, v) => d.Volumes = v,
            ["x-gantry"] = static (d, v) => StackExtensionMapper.Table.Read(v, d),
        },
        "jobs",
        "models"
    );
}
