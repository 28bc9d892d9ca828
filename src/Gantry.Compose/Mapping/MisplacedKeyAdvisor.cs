using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>Suggests the right place for a misplaced key.</summary>
internal static class MisplacedKeyAdvisor
{
    // Keys of compose file versions 1 and 2.
    private static readonly Dictionary<string, string> ObsoleteKeys = new(StringComparer.Ordinal)
    {
        ["net"] = "Use `network_mode` or `networks` instead.",
        ["log_driver"] = "Use `driver` under `logging` instead.",
        ["log_opt"] = "Use `options` under `logging` instead.",
        ["volume_driver"] = "Set `driver` on the volume under the top-level `volumes` instead.",
        ["dockerfile"] = "Use `dockerfile` under `build` instead.",
    };

    /// <param name="keyPath">The place of the mapping, as in <see cref="ComposeKeyTable{T}.Place"/>.</param>
    /// <param name="near">The keys that are valid there.</param>
    /// <returns>A hint for the user; null if there is no similar key.</returns>
    public static string? Suggest(string key, YamlNode value, string keyPath, IEnumerable<string> near)
    {
        if (
            keyPath.Length == 0
            && value is YamlNode.Mapping service
            && (service.Find("image") ?? service.Find("build")) is not null
        )
            return "This looks like a service: indent it under `services:`.";
        if (keyPath == "services.*" && ObsoleteKeys.TryGetValue(key, out var today))
            return today;
        return SpellingAdvisor.FindNearest(key, near) is { } suggestion && IsLikelyTypo(suggestion, key)
            ? $"Did you mean `{suggestion}`?"
            : SuggestOtherSection(key, keyPath) ?? SuggestSpelling(key, near);
    }

    private static string? SuggestSpelling(string key, IEnumerable<string> near) =>
        SpellingAdvisor.FindNearest(key, near) is { } suggestion ? $"Did you mean `{suggestion}`?" : null;

    // A key with one letter more or less is a typing mistake, even if the same key exists elsewhere.
    private static bool IsLikelyTypo(string suggestion, string key) =>
        Math.Abs(suggestion.Length - key.Length) <= 1 && suggestion[0] == key[0];

    private static string? SuggestOtherSection(string key, string keyPath)
    {
        var owner = SupportedComposeKeys
            .Tables.Where(t => t.Keys.Contains(key) && (IsBelow(t.Place, keyPath) || IsBelow(keyPath, t.Place)))
            .OrderBy(t => !IsBelow(t.Place, keyPath))
            .ThenBy(t => Math.Abs(t.Place.Length - keyPath.Length))
            .FirstOrDefault();
        if (owner is null)
            return null;
        return IsBelow(owner.Place, keyPath)
                ? $"`{key}` belongs under {DescribeSection(owner.Place[keyPath.Length..].TrimStart('.'))}."
            : owner.Place == "services.*" ? $"`{key}` belongs directly under the service; indent it less."
            : $"`{key}` belongs under {DescribeSection(owner.Place)}; indent it less.";
    }

    private static bool IsBelow(string keyPath, string above) =>
        above.Length == 0
            ? keyPath is "services.*"
            : keyPath.Length > above.Length
                && keyPath.StartsWith(above, StringComparison.Ordinal)
                && keyPath[above.Length] is '.' or '[';

    private static string DescribeSection(string keyPath) =>
        keyPath switch
        {
            "services.*" => "a service",
            _ when keyPath.EndsWith(".*", StringComparison.Ordinal) =>
                $"an entry of `{keyPath[..^2].Replace(".*", "", StringComparison.Ordinal)}`",
            _ => $"`{keyPath.Replace("[]", "", StringComparison.Ordinal).Replace(".*", "", StringComparison.Ordinal)}`",
        };
}
