using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>
/// The keys that a mapping may have, each with the action that applies its value. Unknown keys are rejected by name, so
/// no key can be accepted and then ignored.
/// </summary>
/// <param name="keyPath">The mapping's place in the file: <c>services.*.healthcheck</c>.</param>
/// <param name="later">Keys of the specification that Gantry does not support; the error message says so.</param>
internal sealed class ComposeKeyTable<T>(
    string keyPath,
    IReadOnlyDictionary<string, Action<T, YamlValue>> keys,
    params string[] later
) : IComposeKeyTable
{
    private const string GantryExtension = "x-gantry";

    public string Place => keyPath;

    public IEnumerable<string> Keys => keys.Keys.Order(StringComparer.Ordinal);

    public IEnumerable<string> Refused => later.Order(StringComparer.Ordinal);

    /// <summary>Whether the key is known, including keys of the specification that Gantry does not support.</summary>
    public bool IsKnown(string key) => keys.ContainsKey(key) || later.Contains(key);

    /// <summary>Reads the mapping's keys. Members with the value null are ignored.</summary>
    public void Read(YamlValue map, T target)
    {
        foreach (var (entry, value) in map.ReadMembers())
        {
            if (keys.TryGetValue(entry.Key, out var read))
            {
                if (!entry.Value.IsNull)
                    read(target, value);
            }
            else if (IsMisspeltExtension(entry))
            {
                map.Log.AddError(
                    entry.KeyPosition,
                    "unknown_key",
                    FormatMessage(entry.Key, map.Path),
                    $"Did you mean `{GantryExtension}`? It contains keys of Gantry."
                );
            }
            else if (
                !UnsupportedKeys.IsDefaultValue(keyPath, entry)
                && !map.Log.IsFull
                && (!entry.Key.StartsWith("x-", StringComparison.Ordinal) || entry.Key == GantryExtension)
            )
            {
                map.Log.AddError(
                    entry.KeyPosition,
                    GetProblemCode(entry.Key),
                    FormatMessage(entry.Key, map.Path),
                    FindHint(entry)
                );
            }
        }
    }

    // Other extensions are ignored, so such a slip would silently remove a route or a backup.
    private bool IsMisspeltExtension(YamlMappingEntry entry)
    {
        if (
            !keys.ContainsKey(GantryExtension)
            || entry.Value is not YamlNode.Mapping content
            || SpellingAdvisor.FindNearest(entry.Key, [GantryExtension]) is null
        )
            return false;
        var place = $"{keyPath}.{GantryExtension}".TrimStart('.');
        return SupportedComposeKeys.Tables.Any(table =>
            table.Place == place && table.Keys.Any(key => content.Find(key) is not null)
        );
    }

    private string GetProblemCode(string key) => later.Contains(key) ? "unsupported_key" : "unknown_key";

    private string FormatMessage(string key, string path)
    {
        var location = path.Length == 0 ? "at the top level" : $"in {path}";
        return later.Contains(key)
            ? $"The key {ComposeProblemCollector.Quote(key)} {location} is not supported by this version of Gantry."
            : $"Unknown key {ComposeProblemCollector.Quote(key)} {location}.";
    }

    private string? FindHint(YamlMappingEntry entry)
    {
        if (later.Contains(entry.Key))
            return UnsupportedKeys.FindHint(keyPath, entry.Key);
        return MisplacedKeyAdvisor.Suggest(entry.Key, entry.Value, keyPath, keys.Keys);
    }
}
