using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary><c>develop</c>, which only compose uses: it is checked for mistakes and then dropped.</summary>
internal static class DevelopSectionValidator
{
    private static readonly Dictionary<string, bool> Actions = new[]
    {
        "rebuild",
        "restart",
        "sync",
        "sync+exec",
        "sync+restart",
    }.ToDictionary(a => a, _ => true);

    public static readonly ComposeKeyTable<YamlValue> Table = new(
        "services.*.develop",
        new Dictionary<string, Action<YamlValue, YamlValue>> { ["watch"] = static (_, v) => ReadTriggers(v) }
    );

    public static readonly ComposeKeyTable<YamlValue> ExecTable = new(
        "services.*.develop.watch[].exec",
        new Dictionary<string, Action<YamlValue, YamlValue>>
        {
            ["command"] = static (_, v) => v.ReadStringList(),
            ["environment"] = static (_, v) => v.ReadStringMap(),
            ["privileged"] = static (_, v) => v.ReadBool(),
            ["user"] = static (_, v) => v.ReadScalar(),
            ["working_dir"] = static (_, v) => v.ReadScalar(),
        }
    );

    public static readonly ComposeKeyTable<YamlValue> TriggerTable = new(
        "services.*.develop.watch[]",
        new Dictionary<string, Action<YamlValue, YamlValue>>
        {
            ["action"] = static (_, v) => v.TryChoice(Actions, out var _),
            ["exec"] = static (_, v) => ExecTable.Read(v, v),
            ["ignore"] = static (_, v) => v.ReadStringList(),
            ["include"] = static (_, v) => v.ReadStringList(),
            ["initial_sync"] = static (_, v) => v.ReadBool(),
            ["path"] = static (_, v) => v.ReadNonEmptyString(),
            ["target"] = static (_, v) => v.ReadNonEmptyString(),
        }
    );

    private static void ReadTriggers(YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            TriggerTable.Read(item, item);
            foreach (var key in (string[])["path", "action"])
            {
                if (item.Node is YamlNode.Mapping map && map[key] is null or { IsNull: true })
                    item.ReportError("bad_watch", $"{item.Path} has no {key}.", $"Add `{key}:`.");
            }
        }
    }
}
