using Gantry.Compose.Reading;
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
            ["version"] = static (_, v) => v.Log.Warn(v.Position, "version_obsolete", "The key 'version' is obsolete and has no effect.", "Remove it."),
            ["services"] = static (d, v) => d.Services = v,
            ["networks"] = static (d, v) => d.Networks = v,
            ["secrets"] = static (d, v) => d.Secrets = v,
            ["configs"] = static (d, v) => d.Configs = v,
            ["volumes"] = static (d, v) => d.Volumes = v,
        },
        "models");
}

/// <summary>The top-level sections of a compose file.</summary>
internal sealed class TopLevelSections
{
    public YamlValue? Services { get; set; }

    public YamlValue? Networks { get; set; }

    public YamlValue? Volumes { get; set; }

    public YamlValue? Secrets { get; set; }

    public YamlValue? Configs { get; set; }
}

/// <summary><c>develop</c>, which only compose uses: it is checked for mistakes and then dropped.</summary>
internal static class DevelopSectionValidator
{
    private static readonly Dictionary<string, bool> Actions =
        new[] { "rebuild", "restart", "sync", "sync+exec", "sync+restart" }.ToDictionary(a => a, _ => true);

    public static readonly ComposeKeyTable<YamlValue> Table = new(
        "services.*.develop",
        new Dictionary<string, Action<YamlValue, YamlValue>> { ["watch"] = static (_, v) => ReadTriggers(v) });

    public static readonly ComposeKeyTable<YamlValue> Exec = new(
        "services.*.develop.watch[].exec",
        new Dictionary<string, Action<YamlValue, YamlValue>>
        {
            ["command"] = static (_, v) => v.Words(),
            ["environment"] = static (_, v) => v.Texts(),
            ["privileged"] = static (_, v) => v.Bool(),
            ["user"] = static (_, v) => v.Anything(),
            ["working_dir"] = static (_, v) => v.Anything(),
        });

    public static readonly ComposeKeyTable<YamlValue> Trigger = new(
        "services.*.develop.watch[]",
        new Dictionary<string, Action<YamlValue, YamlValue>>
        {
            ["action"] = static (_, v) => v.TryChoice(Actions, out var _),
            ["exec"] = static (_, v) => Exec.Read(v, v),
            ["ignore"] = static (_, v) => v.Words(),
            ["include"] = static (_, v) => v.Words(),
            ["initial_sync"] = static (_, v) => v.Bool(),
            ["path"] = static (_, v) => v.Word(),
            ["target"] = static (_, v) => v.Word(),
        });

    private static void ReadTriggers(YamlValue value)
    {
        foreach (var item in value.Items())
        {
            Trigger.Read(item, item);
            foreach (var key in (string[])["path", "action"])
            {
                if (item.Node is YamlNode.Mapping map && map[key] is null or { IsNull: true })
                    item.Error("bad_watch", $"{item.Path} has no {key}.", $"Add `{key}:`.");
            }
        }
    }
}

/// <summary>Keys that include content from elsewhere. They are resolved and removed before services are mapped.</summary>
internal static class ExtendsAndIncludeMapper
{
    public static readonly ComposeKeyTable<ExtendsDeclaration> Extends = new(
        "services.*.extends",
        new Dictionary<string, Action<ExtendsDeclaration, YamlValue>>
        {
            ["file"] = static (d, v) => d.File = v.Word(),
            ["service"] = static (d, v) => d.Service = v.Word(),
        });

    public static readonly ComposeKeyTable<IncludeDeclaration> Include = new(
        "include[]",
        new Dictionary<string, Action<IncludeDeclaration, YamlValue>>
        {
            ["env_file"] = static (d, v) => d.EnvFiles = v.Words(),
            ["path"] = static (d, v) => d.Paths = v.Words(),
            ["project_directory"] = static (d, v) => d.ProjectDirectory = v.Word(),
        });
}

/// <summary>The values of <c>extends</c>.</summary>
internal sealed class ExtendsDeclaration
{
    public string? Service { get; set; }

    public string? File { get; set; }
}

/// <summary>One item of <c>include</c>.</summary>
internal sealed class IncludeDeclaration
{
    public IReadOnlyList<string> Paths { get; set; } = [];

    public string? ProjectDirectory { get; set; }

    public IReadOnlyList<string> EnvFiles { get; set; } = [];
}
