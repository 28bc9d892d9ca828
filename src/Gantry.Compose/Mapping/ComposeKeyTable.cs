using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>
/// The keys that a mapping may have, each with the action that applies its value. Unknown keys are rejected by name, so
/// no key can be accepted and then ignored.
/// </summary>
/// <param name="place">The mapping's place in the file: <c>services.*.healthcheck</c>.</param>
/// <param name="later">Keys of the specification that Gantry does not support; the error message says so.</param>
internal sealed class ComposeKeyTable<T>(string place, IReadOnlyDictionary<string, Action<T, YamlValue>> keys, params string[] later) : IComposeKeyTable
{
    private const string OwnExtension = "x-gantry";

    public string Place => place;

    public IEnumerable<string> Keys => keys.Keys.Order(StringComparer.Ordinal);

    public IEnumerable<string> Refused => later.Order(StringComparer.Ordinal);

    /// <summary>Also true for unsupported keys of the specification.</summary>
    public bool Knows(string key) => keys.ContainsKey(key) || later.Contains(key);

    /// <summary>Reads the mapping's keys. Members with the value null are ignored.</summary>
    public void Read(YamlValue map, T target)
    {
        foreach (var (entry, value) in map.Members())
        {
            if (keys.TryGetValue(entry.Key, out var read))
            {
                if (!entry.Value.IsNull)
                    read(target, value);
            }
            else if (!UnsupportedKeys.SaysNothing(place, entry) && !map.Log.IsFull && (!entry.Key.StartsWith("x-", StringComparison.Ordinal) || entry.Key == OwnExtension))
            {
                map.Log.Error(entry.KeyPosition, CodeFor(entry.Key), MessageFor(entry.Key, map.Path), HintFor(entry));
            }
        }
    }

    private string CodeFor(string key) => later.Contains(key) ? "unsupported_key" : "unknown_key";

    private string MessageFor(string key, string path)
    {
        var where = path.Length == 0 ? "at the top level" : $"in {path}";
        return later.Contains(key)
            ? $"The key {ComposeProblemCollector.Quote(key)} {where} is not supported by this version of Gantry."
            : $"Unknown key {ComposeProblemCollector.Quote(key)} {where}.";
    }

    private string? HintFor(YamlMappingEntry entry)
    {
        if (later.Contains(entry.Key))
            return UnsupportedKeys.HintFor(place, entry.Key);
        return MisplacedKeyAdvisor.For(entry.Key, entry.Value, place, keys.Keys);
    }
}

/// <summary>The part of <see cref="ComposeKeyTable{T}"/> that does not depend on its type: its lists of keys.</summary>
internal interface IComposeKeyTable
{
    string Place { get; }

    IEnumerable<string> Keys { get; }

    /// <summary>Keys of the specification that are rejected by name.</summary>
    IEnumerable<string> Refused { get; }
}

/// <summary>Suggests the right place for a misplaced key.</summary>
internal static class MisplacedKeyAdvisor
{
    // Keys of compose file versions 1 and 2.
    private static readonly Dictionary<string, string> Old = new(StringComparer.Ordinal)
    {
        ["net"] = "Use `network_mode` or `networks` instead.",
        ["log_driver"] = "Use `driver` under `logging` instead.",
        ["log_opt"] = "Use `options` under `logging` instead.",
        ["volume_driver"] = "Set `driver` on the volume under the top-level `volumes` instead.",
        ["dockerfile"] = "Use `dockerfile` under `build` instead.",
    };

    /// <param name="place">The place of the mapping, as in <see cref="ComposeKeyTable{T}.Place"/>.</param>
    /// <param name="near">The keys that are valid there.</param>
    /// <returns>A sentence; null if there is no similar key.</returns>
    public static string? For(string key, YamlNode value, string place, IEnumerable<string> near)
    {
        if (place.Length == 0 && value is YamlNode.Mapping service && (service.Find("image") ?? service.Find("build")) is not null)
            return "This looks like a service: indent it under `services:`.";
        if (place == "services.*" && Old.TryGetValue(key, out var today))
            return today;
        return SpellingAdvisor.Nearest(key, near) is { } meant && Distance(meant, key) ? $"Did you mean `{meant}`?" : Elsewhere(key, place) ?? Misspelt(key, near);
    }

    private static string? Misspelt(string key, IEnumerable<string> near) => SpellingAdvisor.Nearest(key, near) is { } meant ? $"Did you mean `{meant}`?" : null;

    // A key with one letter more or less is a typing mistake, even if the same key exists elsewhere.
    private static bool Distance(string meant, string key) => Math.Abs(meant.Length - key.Length) <= 1 && meant[0] == key[0];

    private static string? Elsewhere(string key, string place)
    {
        var owner = SupportedComposeKeys.Tables
            .Where(t => t.Keys.Contains(key) && (IsBelow(t.Place, place) || IsBelow(place, t.Place)))
            .OrderBy(t => !IsBelow(t.Place, place))
            .ThenBy(t => Math.Abs(t.Place.Length - place.Length))
            .FirstOrDefault();
        if (owner is null)
            return null;
        return IsBelow(owner.Place, place)
            ? $"`{key}` belongs under {Shown(owner.Place[place.Length..].TrimStart('.'))}."
            : owner.Place == "services.*" ? $"`{key}` belongs directly under the service; indent it less." : $"`{key}` belongs under {Shown(owner.Place)}; indent it less.";
    }

    private static bool IsBelow(string place, string above) =>
        above.Length == 0 ? place is "services.*" : place.Length > above.Length && place.StartsWith(above, StringComparison.Ordinal) && place[above.Length] is '.' or '[';

    private static string Shown(string place) => place switch
    {
        "services.*" => "a service",
        _ when place.EndsWith(".*", StringComparison.Ordinal) => $"an entry of `{place[..^2].Replace(".*", "", StringComparison.Ordinal)}`",
        _ => $"`{place.Replace("[]", "", StringComparison.Ordinal).Replace(".*", "", StringComparison.Ordinal)}`",
    };
}

/// <summary>Lists every place of a compose file that has its own keys, for tests and for the documentation.</summary>
internal static class SupportedComposeKeys
{
    public static readonly IReadOnlyList<IComposeKeyTable> Tables =
    [
        TopLevelSectionMapper.Table,
        ServiceSectionMapper.Table,
        AffinityMapper.Near,
        AffinityMapper.Apart,
        NetworkAttachmentMapper.Table,
        BuildSectionMapper.Table,
        BuildSectionMapper.Secret,
        BlockIoMapper.Table,
        BlockIoMapper.ReadBytes,
        BlockIoMapper.ReadOperations,
        BlockIoMapper.Weight,
        BlockIoMapper.WriteBytes,
        BlockIoMapper.WriteOperations,
        DependsOnMapper.Table,
        DeploySectionMapper.Table,
        DeploySectionMapper.Discrete,
        DeploySectionMapper.Generic,
        DeploySectionMapper.Placement,
        DeploySectionMapper.Preference,
        DeploySectionMapper.Resources,
        DeploySectionMapper.Limits,
        DeploySectionMapper.Reservations,
        DeploySectionMapper.Restart,
        UpdatePolicyMapper.Update,
        UpdatePolicyMapper.Rollback,
        DeviceAccessMapper.Gpus,
        DeviceAccessMapper.Reserved,
        DeviceAccessMapper.Table,
        EnvironmentVariableMapper.Table,
        ExtendsAndIncludeMapper.Extends,
        ExtendsAndIncludeMapper.Include,
        GantryExtensionMapper.Table,
        CronPolicyMapper.Table,
        IngressRouteMapper.Table,
        IngressRouteMapper.ForwardAuth,
        IngressRouteMapper.Headers,
        IngressRouteMapper.Health,
        IngressRouteMapper.Replace,
        IngressRouteMapper.Timeouts,
        JobPolicyMapper.Table,
        NodeLossPolicyMapper.Table,
        RolloutPolicyMapper.Table,
        RolloutPolicyMapper.Step,
        GantryExtensionMapper.Probe,
        GantryExtensionMapper.Http,
        GantryExtensionMapper.Tcp,
        SecretMountMapper.Secrets,
        SecretMountMapper.Configs,
        HealthCheckMapper.Table,
        LifecycleHookMapper.PostStart,
        InitContainerMapper.Table,
        LifecycleHookMapper.PreStop,
        LogDriverMapper.Table,
        MountMapper.Table,
        MountMapper.Bind,
        MountMapper.Volume,
        MountMapper.Tmpfs,
        MountMapper.Image,
        PublishedPortMapper.Table,
        NodePreferenceMapper.Table,
        UlimitMapper.Table,
        NetworkSpecMapper.Table,
        IpamMapper.Table,
        IpamMapper.Config,
        VolumeSpecMapper.Table,
        SecretSpecMapper.Table,
        ConfigSpecMapper.Table,
    ];
}

/// <summary>Keys of the specification that Gantry rejects, each with an alternative.</summary>
internal static class UnsupportedKeys
{
    private static readonly Dictionary<string, string> Hints = new()
    {
        [".models"] = "Run the AI model as a separate service, and pass its address to the other services with `environment`.",
        ["networks.*.ipam.options"] = "Gantry assigns addresses itself: only use `config` with a `subnet`.",
        ["services.*.build.isolation"] = "Only supported for Windows containers: remove it.",
        ["services.*.build.secrets[].gid"] = "Set it in the Dockerfile: RUN --mount=type=secret,gid=…",
        ["services.*.build.secrets[].mode"] = "Set it in the Dockerfile: RUN --mount=type=secret,mode=…",
        ["services.*.build.secrets[].uid"] = "Set it in the Dockerfile: RUN --mount=type=secret,uid=…",
        ["services.*.cpu_count"] = "Only supported for Windows containers: use `cpus`.",
        ["services.*.cpu_percent"] = "Only supported for Windows containers: use `cpus`.",
        ["services.*.credential_spec"] = "Only supported for Windows containers: remove it.",
        ["services.*.external_links"] = "Connect both services to an external network: they can reach each other by name there.",
        ["services.*.isolation"] = "Only supported for Windows containers: remove it.",
        ["services.*.models"] = "Run the AI model as a separate service, and pass its address with `environment`.",
        ["services.*.provider"] = "A provider is a program that runs on the client. Run it before the deploy, and pass its output with `environment`.",
    };

    // Linux has only one isolation technology, "default". The engine compares without case.
    private static readonly HashSet<string> OnlyDefault = ["services.*.build.isolation", "services.*.isolation"];

    /// <summary>Whether the key only asks for the default behaviour.</summary>
    public static bool SaysNothing(string place, YamlMappingEntry entry) =>
        entry.Value is YamlNode.Scalar scalar
        && OnlyDefault.Contains($"{place}.{entry.Key}")
        && (scalar.IsNull || scalar.Text.Length == 0 || scalar.Text.Equals("default", StringComparison.OrdinalIgnoreCase));

    public static string? HintFor(string place, string key) => Hints.GetValueOrDefault($"{place}.{key}");
}
