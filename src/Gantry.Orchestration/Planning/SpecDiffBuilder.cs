using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// Lists the differences between two specs of a service, network or volume, field by field, for display. Pure. Values
/// that may be secrets are not shown.
/// </summary>
internal static class SpecDiffBuilder
{
    private const int MaxValueLength = 80;
    private const int CommonShown = 20;

    // "sha256:" and the 12 digits that docker shows.
    private const int ShortDigestLength = 19;

    // Their members are names chosen by users, so differences are listed by name; and their values may be secrets.
    private static readonly HashSet<string> MapMembers =
    [
        "environment",
        "labels",
        "sysctls",
        "options",
        "args",
        "reserved",
    ];

    // Lists whose order matters: shown as a whole.
    private static readonly HashSet<string> CommandMembers = ["command", "entrypoint", "test"];

    // For network attachments, dependencies, limits and probes.
    private static readonly string[] NameMembers = ["network", "service", "name", "kind"];

    public static IEnumerable<string> Diff(ServiceSpec old, ServiceSpec next) =>
        DiffMembers(
            "",
            ComparedSpec.FromSpec(old, ServiceOverrides.None),
            ComparedSpec.FromSpec(next, ServiceOverrides.None)
        );

    /// <summary>Lists the differences, and marks those that come from <c>scale</c> and <c>update</c>.</summary>
    public static IEnumerable<string> Diff(Service old, Service next) =>
        DiffMembers(
            "",
            ComparedSpec.FromSpec(old.Spec, old.Overrides),
            ComparedSpec.FromSpec(next.Spec, next.Overrides)
        );

    public static IEnumerable<string> Diff(NetworkSpec actual, NetworkSpec desired) =>
        DiffMembers("", ComparedSpec.FromSpec(actual), ComparedSpec.FromSpec(desired));

    public static IEnumerable<string> Diff(VolumeSpec actual, VolumeSpec desired) =>
        DiffMembers("", ComparedSpec.FromSpec(actual), ComparedSpec.FromSpec(desired));

    private static IEnumerable<string> DiffMembers(string path, ComparedSpec old, ComparedSpec next)
    {
        var names = old.Names.Union(next.Names).Order(StringComparer.Ordinal);
        return names.SelectMany(name =>
            name switch
            {
                "imageDigest" => DiffDigest(old, next),
                "builtImage" => DiffBuiltImage(old, next),
                "imageByName" => DiffImageByName(old, next),
                _ => DiffMember(path, name, old[name], next[name]),
            }
        );
    }

    // Without a digest the image itself is different, which is already listed.
    private static IEnumerable<string> DiffDigest(ComparedSpec old, ComparedSpec next)
    {
        var (before, after) = (old["imageDigest"], next["imageDigest"]);
        return after.Explicit is null || JsonNode.DeepEquals(before.Explicit, after.Explicit)
            ? []
            : [$"image {next["image"].Text} now resolves to {ShortenDigest(after.Text)} in its registry"];
    }

    private static IEnumerable<string> DiffBuiltImage(ComparedSpec old, ComparedSpec next)
    {
        var (before, after) = (old["builtImage"], next["builtImage"]);
        if (JsonNode.DeepEquals(before.Explicit, after.Explicit))
            return [];
        var image = next["image"].Text;
        return
        [
            after.Explicit is null ? $"image {image}: no longer uses the built image" : $"image {image}: another build",
        ];
    }

    private static IEnumerable<string> DiffImageByName(ComparedSpec old, ComparedSpec next)
    {
        if (JsonNode.DeepEquals(old["imageByName"].Explicit, next["imageByName"].Explicit))
            return [];
        var image = next["container"]["image"].Text;
        return next["imageByName"].Explicit is null
            ? [$"image {image}: all nodes now run the same digest"]
            : [$"image {image}: each node now runs its own local image with this name"];
    }

    private static string ShortenDigest(string digest) =>
        digest.Length <= ShortDigestLength ? digest : digest[..ShortDigestLength] + "…";

    private static IEnumerable<string> DiffMember(string path, string name, ComparedSpec old, ComparedSpec next)
    {
        if (JsonNode.DeepEquals(old.Explicit, next.Explicit))
            return [];
        var full = path + name;
        if (full == "environment")
            return
            [
                $"{full}: {DiffNames(ToPairs(old.Explicit), ToPairs(next.Explicit), variable => GetVariableMark(old, next, variable))}",
            ];
        if (MapMembers.Contains(name))
            return [$"{full}: {DiffNames(ToPairs(old.Explicit), ToPairs(next.Explicit), _ => "")}"];
        if (old.Explicit is JsonObject || next.Explicit is JsonObject)
            return DiffMembers(name == "container" ? "" : $"{full}.", old, next);
        var isList = (old.Explicit is JsonArray || next.Explicit is JsonArray) && !CommandMembers.Contains(name);
        return isList
            ? [$"{full}: {DiffNames(IndexItems(old.Explicit), IndexItems(next.Explicit), _ => "")}"]
            :
            [
                $"{full}: {FormatChange((old.Text, old.GetOverrideMark(full)), (next.Text, next.GetOverrideMark(full)))}",
            ];
    }

    private static string GetVariableMark(ComparedSpec old, ComparedSpec next, string name) =>
        next.IsOverridden(name) ? " (override)"
        : old.IsOverridden(name) ? " (override removed)"
        : "";

    /// <summary>Formats differences between names as <c>+added -gone ~changed</c>.</summary>
    private static string DiffNames(
        Dictionary<string, string> old,
        Dictionary<string, string> next,
        Func<string, string> getMark
    )
    {
        var added = next.Keys.Except(old.Keys).Select(n => $"+{n}");
        var gone = old.Keys.Except(next.Keys).Select(n => $"-{n}");
        var changed = next
            .Keys.Where(n => old.TryGetValue(n, out var before) && before != next[n])
            .Select(n => $"~{n}");
        var words = added
            .Concat(gone)
            .Concat(changed)
            .OrderBy(w => w[1..], StringComparer.Ordinal)
            .Select(w => w + getMark(w[1..]))
            .ToList();
        return words.Count > 0 ? string.Join(' ', words) : "order changed";
    }

    private static Dictionary<string, string> ToPairs(JsonNode? map) =>
        (map as JsonObject ?? []).ToDictionary(m => m.Key, m => m.Value?.ToJsonString() ?? "");

    private static Dictionary<string, string> IndexItems(JsonNode? list)
    {
        var items = new Dictionary<string, string>();
        foreach (var item in list as JsonArray ?? [])
            items[FormatItemName(item)] = item?.ToJsonString() ?? "";
        return items;
    }

    private static string FormatItemName(JsonNode? item)
    {
        if (item is not JsonObject members)
            return FormatValue(item);
        if (members["target"] is JsonValue target)
            return target.GetValueKind() == JsonValueKind.Number ? FormatPortName(members) : FormatMountName(members);
        if (members["hosts"] is JsonArray { Count: > 0 } hosts)
            return string.Join(',', hosts) + string.Join(',', members["paths"] as JsonArray ?? []);
        var name = NameMembers.Select(n => members[n]).FirstOrDefault(n => n is not null);
        return name?.ToString() ?? Truncate(members.ToJsonString());
    }

    private static string FormatPortName(JsonObject port) =>
        $"{port["published"]?.ToString() ?? "any"}->{port["target"]}/{port["protocol"]?.ToString() ?? "tcp"}";

    private static string FormatMountName(JsonObject mount) =>
        mount["source"] is { } source ? $"{source}:{mount["target"]}" : $"{mount["target"]}";

    // Two long commands often start the same: the text shown begins shortly before the first difference.
    private static string FormatChange((string Text, string Mark) old, (string Text, string Mark) next)
    {
        var from = Math.Max(0, old.Text.AsSpan().CommonPrefixLength(next.Text) - CommonShown);
        return from == 0 || Math.Max(old.Text.Length, next.Text.Length) <= MaxValueLength
            ? $"{Truncate(old.Text)}{old.Mark} → {Truncate(next.Text)}{next.Mark}"
            : $"…{Truncate(old.Text[from..])}{old.Mark} → …{Truncate(next.Text[from..])}{next.Mark}";
    }

    private static string FormatValue(JsonNode? node) => Truncate(FormatFullValue(node));

    private static string FormatFullValue(JsonNode? node) =>
        node switch
        {
            null => "default",
            JsonArray words => string.Join(' ', words.Select(w => w?.ToString())),
            _ when ParseDuration(node.ToString()) is { } span => FormatDuration(span),
            _ => node.ToString(),
        };

    // Requires two colons: 10:10 is a user and a group.
    private static TimeSpan? ParseDuration(string text) =>
        text.AsSpan().Count(':') == 2 && TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var span)
            ? span
            : null;

    /// <summary>Formats a duration as in compose files: <c>1m30s</c>.</summary>
    public static string FormatDuration(TimeSpan span)
    {
        (double Count, string Unit)[] parts =
        [
            (Math.Floor(span.TotalHours), "h"),
            (span.Minutes, "m"),
            (span.Seconds + (span.Milliseconds / 1000.0), "s"),
        ];
        return span == TimeSpan.Zero
            ? "0s"
            : string.Concat(parts.Where(p => p.Count > 0).Select(p => $"{p.Count:0.###}{p.Unit}"));
    }

    private static string Truncate(string text) => text.Length <= MaxValueLength ? text : text[..MaxValueLength] + "…";

    /// <summary>One of the two specs, or a part of it.</summary>
    /// <param name="Explicit">The spec without default values. Only explicitly set members are compared.</param>
    /// <param name="Effective">The spec including default values, which gives the value of an omitted member.</param>
    private readonly record struct ComparedSpec(JsonNode? Explicit, JsonNode? Effective, ServiceOverrides Changed)
    {
        public IEnumerable<string> Names => (Explicit as JsonObject ?? []).Select(m => m.Key);

        // If zero is the default it means "not set", for example for a limit.
        public string Text =>
            FormatFullValue(Explicit ?? (Effective is JsonValue value && value.ToString() != "0" ? value : null));

        public ComparedSpec this[string name] =>
            this with
            {
                Explicit = (Explicit as JsonObject)?[name],
                Effective = (Effective as JsonObject)?[name],
            };

        public static ComparedSpec FromSpec(ServiceSpec spec, ServiceOverrides changed) =>
            FromSpec(spec) with
            {
                Changed = changed,
            };

        public static ComparedSpec FromSpec<T>(T spec) =>
            new(
                JsonSerializer.SerializeToNode(spec, JsonWithoutDefaults.GetTypeInfo<T>()),
                JsonSerializer.SerializeToNode(spec, typeof(T), ModelJsonContext.Default),
                ServiceOverrides.None
            );

        public bool IsOverridden(string variable) =>
            Changed.EnvAdd.ContainsKey(variable) || Changed.EnvRemove.Contains(variable);

        public string GetOverrideMark(string member)
        {
            var isOverride =
                (member == "replicas" && Changed.Replicas is not null)
                || (member == "image" && Changed.Image is not null);
            return isOverride ? " (override)" : "";
        }
    }
}
