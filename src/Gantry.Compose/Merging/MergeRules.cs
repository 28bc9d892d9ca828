using Gantry.Compose.Reading;

namespace Gantry.Compose.Merging;

/// <summary>
/// Merge rules for places that need a special one. source: compose-go override/merge.go and override/uncity.go, on long
/// forms
/// </summary>
internal static class MergeRules
{
    public static readonly IReadOnlyDictionary<string, MergeRule> ByPlace = new Dictionary<string, MergeRule>
    {
        ["services.*.command"] = new MergeRule.Replace(),
        ["services.*.entrypoint"] = new MergeRule.Replace(),
        ["services.*.healthcheck.test"] = new MergeRule.Replace(),
        ["models.*.runtime_flags"] = new MergeRule.Replace(),
        ["services.*.ulimits.*"] = new MergeRule.Replace(),
        ["services.*.logging"] = new MergeRule.SameDriver(),
        ["services.*.annotations"] = new MergeRule.KeyValueList(),
        ["services.*.build.additional_contexts"] = new MergeRule.KeyValueList(),
        ["services.*.build.args"] = new MergeRule.KeyValueList(),
        ["services.*.build.labels"] = new MergeRule.KeyValueList(),
        ["services.*.deploy.labels"] = new MergeRule.KeyValueList(),
        ["services.*.environment"] = new MergeRule.KeyValueList(),
        ["services.*.labels"] = new MergeRule.KeyValueList(),
        ["services.*.sysctls"] = new MergeRule.KeyValueList(),
        ["networks.*.labels"] = new MergeRule.KeyValueList(),
        ["volumes.*.labels"] = new MergeRule.KeyValueList(),
        ["services.*.build.platform"] = new MergeRule.KeyedList(Text),
        ["services.*.build.platforms"] = new MergeRule.KeyedList(Text),
        ["services.*.build.tags"] = new MergeRule.KeyedList(Text),
        ["services.*.cap_add"] = new MergeRule.KeyedList(Text),
        ["services.*.cap_drop"] = new MergeRule.KeyedList(Text),
        ["services.*.configs"] = new MergeRule.KeyedList(n => Grant(n, "/")),
        ["services.*.devices"] = new MergeRule.KeyedList(Device),
        ["services.*.dns"] = new MergeRule.KeyedList(Text),
        ["services.*.dns_opt"] = new MergeRule.KeyedList(Text),
        ["services.*.dns_search"] = new MergeRule.KeyedList(Text),
        ["services.*.env_file"] = new MergeRule.KeyedList(n => Member(n, "path")),
        ["services.*.expose"] = new MergeRule.KeyedList(Text),
        ["services.*.extra_hosts"] = new MergeRule.KeyedList(Text),
        ["services.*.links"] = new MergeRule.KeyedList(n => Text(n)?.Split('=')[0]),
        ["services.*.networks.*.aliases"] = new MergeRule.KeyedList(Text),
        ["services.*.networks.*.link_local_ips"] = new MergeRule.KeyedList(Text),
        ["services.*.ports"] = new MergeRule.KeyedList(Port),
        ["services.*.profiles"] = new MergeRule.KeyedList(Text),
        ["services.*.secrets"] = new MergeRule.KeyedList(n => Grant(n, "/run/secrets/")),
        ["services.*.tmpfs"] = new MergeRule.KeyedList(n => Text(n)?.Split(':')[0]),
        ["services.*.volumes"] = new MergeRule.KeyedList(n => Member(n, "target")?.TrimEnd('/')),
        ["networks.*.ipam.config"] = new MergeRule.KeyedList(n => Member(n, "subnet"), MergesItems: true),
    };

    private static string? Text(YamlNode node) => (node as YamlNode.Scalar)?.Text;

    private static string? Member(YamlNode node, string key) => node is YamlNode.Mapping map && map[key] is YamlNode.Scalar scalar ? scalar.Text : null;

    private static string? Port(YamlNode node)
    {
        if (node is not YamlNode.Mapping)
            return null;
        var protocol = Member(node, "protocol") ?? "tcp";
        return $"{Member(node, "host_ip") ?? "0.0.0.0"}|{Member(node, "target")}|{Member(node, "published")}|{protocol.ToLowerInvariant()}";
    }

    private static string? Grant(YamlNode node, string folder)
    {
        if ((Text(node) ?? Member(node, "source")) is not { } source)
            return null;
        var target = Member(node, "target") ?? source;
        return target.StartsWith('/') ? target : folder + target;
    }

    private static string? Device(YamlNode node)
    {
        if (Text(node) is not { } text)
            return Member(node, "target");
        var fields = text.Split(':');
        return fields.Length > 1 ? fields[1] : fields[0];
    }
}

/// <summary>
/// How to merge a value of an earlier file with one of a later file, unless the default applies ("mappings merge, lists
/// append").
/// </summary>
internal abstract record MergeRule
{
    private MergeRule()
    {
    }

    /// <summary>The later value replaces the earlier one completely.</summary>
    internal sealed record Replace : MergeRule;

    /// <summary>Options are merged only if both files use the same driver.</summary>
    internal sealed record SameDriver : MergeRule;

    /// <summary>A list of <c>NAME=value</c>, merged like a mapping: a name without a value replaces an earlier one with a value.</summary>
    internal sealed record KeyValueList : MergeRule;

    /// <summary>A list whose items have a key: a later item replaces the earlier one with the same key.</summary>
    /// <param name="MergesItems">Items with the same key are mappings and are merged.</param>
    internal sealed record KeyedList(Func<YamlNode, string?> KeyOf, bool MergesItems = false) : MergeRule;
}
