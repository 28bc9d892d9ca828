using Gantry.Compose.Reading;

namespace Gantry.Compose.Merging;

/// <summary>
/// Merge rules for places that need a special one. source: compose-go override/merge.go and override/uncity.go, on long
/// forms
/// </summary>
internal static class MergeRules
{
    public static readonly IReadOnlyDictionary<string, MergeRule> RulesByPath = new Dictionary<string, MergeRule>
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
        ["services.*.build.platform"] = new MergeRule.KeyedList(GetText),
        ["services.*.build.platforms"] = new MergeRule.KeyedList(GetText),
        ["services.*.build.tags"] = new MergeRule.KeyedList(GetText),
        ["services.*.cap_add"] = new MergeRule.KeyedList(GetText),
        ["services.*.cap_drop"] = new MergeRule.KeyedList(GetText),
        ["services.*.configs"] = new MergeRule.KeyedList(n => GetGrantKey(n, "/")),
        ["services.*.devices"] = new MergeRule.KeyedList(GetDeviceKey),
        ["services.*.dns"] = new MergeRule.KeyedList(GetText),
        ["services.*.dns_opt"] = new MergeRule.KeyedList(GetText),
        ["services.*.dns_search"] = new MergeRule.KeyedList(GetText),
        ["services.*.env_file"] = new MergeRule.KeyedList(n => GetMemberText(n, "path")),
        ["services.*.expose"] = new MergeRule.KeyedList(GetText),
        ["services.*.extra_hosts"] = new MergeRule.KeyedList(GetText),
        ["services.*.links"] = new MergeRule.KeyedList(n => GetText(n)?.Split('=')[0]),
        ["services.*.networks.*.aliases"] = new MergeRule.KeyedList(GetText),
        ["services.*.networks.*.link_local_ips"] = new MergeRule.KeyedList(GetText),
        ["services.*.ports"] = new MergeRule.KeyedList(GetPortKey),
        ["services.*.profiles"] = new MergeRule.KeyedList(GetText),
        ["services.*.secrets"] = new MergeRule.KeyedList(n => GetGrantKey(n, "/run/secrets/")),
        ["services.*.tmpfs"] = new MergeRule.KeyedList(n => GetText(n)?.Split(':')[0]),
        ["services.*.volumes"] = new MergeRule.KeyedList(n => GetMemberText(n, "target")?.TrimEnd('/')),
        ["networks.*.ipam.config"] = new MergeRule.KeyedList(n => GetMemberText(n, "subnet"), MergesItems: true),
    };

    private static string? GetText(YamlNode node) => (node as YamlNode.Scalar)?.Text;

    private static string? GetMemberText(YamlNode node, string key) =>
        node is YamlNode.Mapping map && map[key] is YamlNode.Scalar scalar ? scalar.Text : null;

    private static string? GetPortKey(YamlNode node)
    {
        if (node is not YamlNode.Mapping)
            return null;
        var protocol = GetMemberText(node, "protocol") ?? "tcp";
        return $"{GetMemberText(node, "host_ip") ?? "0.0.0.0"}|{GetMemberText(node, "target")}|{GetMemberText(node, "published")}|{protocol.ToLowerInvariant()}";
    }

    private static string? GetGrantKey(YamlNode node, string folder)
    {
        if ((GetText(node) ?? GetMemberText(node, "source")) is not { } source)
            return null;
        var target = GetMemberText(node, "target") ?? source;
        return target.StartsWith('/') ? target : folder + target;
    }

    private static string? GetDeviceKey(YamlNode node)
    {
        if (GetText(node) is not { } text)
            return GetMemberText(node, "target");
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
    private MergeRule() { }

    /// <summary>The later value replaces the earlier one completely.</summary>
    internal sealed record Replace : MergeRule;

    /// <summary>Options are merged only if both files use the same driver.</summary>
    internal sealed record SameDriver : MergeRule;

    /// <summary>
    /// A list of <c>NAME=value</c>, merged like a mapping: a name without a value replaces an earlier one with a value.
    /// </summary>
    internal sealed record KeyValueList : MergeRule;

    /// <summary>A list whose items have a key: a later item replaces the earlier one with the same key.</summary>
    /// <param name="MergesItems">Items with the same key are mappings and are merged.</param>
    internal sealed record KeyedList(Func<YamlNode, string?> KeyOf, bool MergesItems = false) : MergeRule;
}
