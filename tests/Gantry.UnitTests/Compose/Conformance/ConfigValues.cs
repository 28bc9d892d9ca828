using System.Globalization;
using System.Text.Json;
using Gantry.Compose.LongForms;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Api;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>Normalizes the values of a <c>config</c> output.</summary>
/// <param name="dollars">Whether <c>$$</c> stands for a dollar sign.</param>
/// <param name="asStack">
/// Whether to omit what `docker stack` silently drops: the host's address of a port, SELinux labels and
/// `create_host_path` of mounts.
/// </param>
internal sealed class ConfigValues(bool dollars, bool asStack)
{
    public static readonly YamlNode.Mapping NoMap = new(default, []);

    private const string OurStack = "stack_";

    private static readonly HashSet<string> Durations =
    [
        "interval",
        "timeout",
        "start_period",
        "start_interval",
        "stop_grace_period",
        "delay",
        "window",
        "monitor",
    ];
    private static readonly HashSet<string> Sizes = ["memory", "shm_size", "size"];
    private static readonly string[] FreeNames =
    [
        "environment.",
        "labels.",
        "deploy.labels.",
        "sysctls.",
        "annotations.",
        "driver_opts.",
    ];

    public static IEnumerable<YamlNode> Items(YamlNode? node) =>
        node switch
        {
            YamlNode.Sequence list => list.Items,
            YamlNode.Scalar { Kind: not ScalarKind.Null } => [node],
            YamlNode.Mapping map => map.Entries.Select(e =>
                (YamlNode)YamlNode.CreateText(default, $"{e.Key}={(e.Value as YamlNode.Scalar)?.Text}")
            ),
            _ => [],
        };

    public static string Join(IEnumerable<string> words) => JsonSerializer.Serialize(words);

    // Whether the value is the default in all compared programs.
    public static bool SaysNothing(string key, string value) =>
        (key, value) switch
        {
            ("image" or "platform" or "pull_policy" or "hostname" or "user", "") => true,
            ("tty" or "stdin_open" or "read_only" or "privileged", "false") => true,
            ("stop_grace_period", "10s") => true,
            (
                "healthcheck.interval"
                    or "healthcheck.timeout"
                    or "healthcheck.start_period"
                    or "healthcheck.retries",
                "0"
            ) => true,
            ("deploy.endpoint_mode", "vip") => true,
            ("deploy.update_config.parallelism" or "deploy.rollback_config.parallelism", "1") => true,
            ("deploy.update_config.order" or "deploy.rollback_config.order", "stop-first") => true,
            ("deploy.update_config.failure_action" or "deploy.rollback_config.failure_action", "pause") => true,
            ("pull_policy", "missing" or "if_not_present") => true,
            _ => false,
        };

    public string GetText(YamlNode? node) =>
        node is YamlNode.Scalar scalar
            ? dollars
                ? scalar.Text.Replace("$$", "$", StringComparison.Ordinal)
                : scalar.Text
            : node?.KindName ?? "nothing";

    public string Canonical(string key, YamlNode node)
    {
        var text = GetText(node);
        if (FreeNames.Any(n => key.StartsWith(n, StringComparison.Ordinal)))
            return text;
        var last = key[(key.LastIndexOf('.') + 1)..];
        if (Durations.Contains(last) && DurationParser.Parse(text) is { } duration)
            return DurationParser.Write(duration) is "0s" ? "0" : DurationParser.Write(duration);
        if (Sizes.Contains(last) && ByteSizeParser.Parse(text) is { } bytes)
            return bytes.ToString(CultureInfo.InvariantCulture);
        return last is "cpus" && NumberParser.ParseCpuNanos(text) is { } nanos
            ? nanos.ToString(CultureInfo.InvariantCulture)
            : text;
    }

    /// <summary>Returns the resource name for a top-level key, without the stack prefix.</summary>
    public string GetName(YamlNode.Mapping root, string section, string key)
    {
        var created = (root[section] as YamlNode.Mapping)?[key] as YamlNode.Mapping;
        var specified = (created?["external"] as YamlNode.Mapping)?["name"] ?? created?["name"];
        var name = specified is YamlNode.Scalar { Text.Length: > 0 } ? GetText(specified) : key;
        return name.StartsWith(OurStack, StringComparison.Ordinal) ? name[OurStack.Length..] : name;
    }

    public bool IsDropped(string mountOption) =>
        asStack && mountOption is "selinux" or "create_host_path" or "z" or "Z";

    /// <summary>A secret or config as <c>source target mode …</c>.</summary>
    public string Grant(YamlNode.Mapping root, string section, YamlNode node, string folder)
    {
        var key = node is YamlNode.Mapping named ? GetText(named["source"]) : GetText(node);
        var map = node as YamlNode.Mapping ?? NoMap;
        var target = map["target"] is { IsNull: false } specified ? GetText(specified) : key;
        var others = map
            .Entries.Where(e => e.Key is not ("source" or "target"))
            .Select(e => $"{e.Key}={(e.Key is "mode" ? Mode(GetText(e.Value)) : GetText(e.Value))}");
        return string.Join(
            ' ',
            others
                .Order(StringComparer.Ordinal)
                .Prepend(target.StartsWith('/') ? target : folder + target)
                .Prepend(GetName(root, section, key))
        );
    }

    /// <summary>A device as <c>source:target:permissions</c>.</summary>
    public string Device(YamlNode node)
    {
        var map = node as YamlNode.Mapping;
        var parts = map is null
            ? GetText(node).Split(':')
            : [.. new[] { map["source"], map["target"], map["permissions"] }.OfType<YamlNode>().Select(GetText)];
        return $"{parts[0]}:{(parts.Length > 1 ? parts[1] : parts[0])}:{(parts.Length > 2 ? parts[2] : "rwm")}";
    }

    /// <summary>One port as <c>ip:published:target/protocol mode</c>; a short form may name a range of them.</summary>
    public IEnumerable<string> Ports(YamlNode node)
    {
        if (node is YamlNode.Mapping map)
        {
            string Member(string key, string fallback) =>
                map[key] is { IsNull: false } specified ? GetText(specified) : fallback;
            return
            [
                Port(
                    Member("host_ip", ""),
                    Member("published", ""),
                    Member("target", ""),
                    Member("protocol", "tcp"),
                    Member("mode", "ingress")
                ),
            ];
        }

        var (text, slash) = (GetText(node), GetText(node).LastIndexOf('/'));
        var protocol = slash < 0 ? "tcp" : text[(slash + 1)..];
        var parts = (slash < 0 ? text : text[..slash]).Split(':');
        var (ip, published) = (string.Join(':', parts.SkipLast(2)), parts.Length > 1 ? parts[^2] : "");
        if (PortRange.Parse(parts[^1]) is not { Count: > 1 } targets)
            return [Port(ip, published, parts[^1], protocol, "ingress")];
        var first = PortRange.Parse(published)?.First;
        return Enumerable
            .Range(0, targets.Count)
            .Select(i => Port(ip, $"{first + i}", $"{targets.First + i}", protocol, "ingress"));
    }

    private string Port(string ip, string published, string target, string protocol, string mode) =>
        $"{(asStack ? "" : ip)}:{published}:{target}/{protocol} {mode}";

    /// <summary>
    /// Converts permission bits to decimal. A leading zero means octal; other values are already decimal.
    /// </summary>
    public static string Mode(string text) =>
        text.StartsWith('0') && NumberParser.TryMode(text, out var mode)
            ? mode.ToString(CultureInfo.InvariantCulture)
            : text;
}
