using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.LongForms;

/// <summary>
/// Converts every short syntax to its long form, so that merging and mapping handle only one form. It runs before the
/// merge, while compose-go converts during the merge and again after it: the result is the same, and each rule is in
/// one place.
/// </summary>
internal sealed class LongSyntaxStage(ComposeProblemCollector problems)
{
    // Created per stage, not per process, because the limit on ports applies to everything that is read together.
    private readonly Dictionary<string, Func<YamlValue, YamlNode>> _forms = new(StringComparer.Ordinal)
    {
        ["services.*.annotations"] = ListNormalizer.ToMap,
        ["services.*.build"] = v => ListNormalizer.ToMember(v, "context"),
        ["services.*.build.additional_contexts"] = ListNormalizer.ToMap,
        ["services.*.build.args"] = ListNormalizer.ToMap,
        ["services.*.build.cache_from"] = ListNormalizer.ToList,
        ["services.*.build.cache_to"] = ListNormalizer.ToList,
        ["services.*.build.extra_hosts"] = ListNormalizer.ToHosts,
        ["services.*.build.labels"] = ListNormalizer.ToMap,
        ["services.*.build.secrets"] = v => ListNormalizer.ToMembers(v, "source"),
        ["services.*.build.tags"] = ListNormalizer.ToList,
        ["services.*.build.ulimits.*"] = ListNormalizer.ToSoftAndHard,
        ["services.*.configs"] = v => ListNormalizer.ToMembers(v, "source"),
        ["services.*.command"] = CommandNormalizer.ToWords,
        ["services.*.depends_on"] = ListNormalizer.ToDependencies,
        ["services.*.deploy.labels"] = ListNormalizer.ToMap,
        ["services.*.deploy.resources.reservations.devices"] = DeviceNormalizer.ToRequests,
        ["services.*.devices"] = DeviceNormalizer.ToLong,
        ["services.*.dns"] = ListNormalizer.ToList,
        ["services.*.dns_opt"] = ListNormalizer.ToList,
        ["services.*.dns_search"] = ListNormalizer.ToList,
        ["services.*.entrypoint"] = CommandNormalizer.ToWords,
        ["services.*.env_file"] = ListNormalizer.ToPaths,
        ["services.*.environment"] = ListNormalizer.ToVariables,
        ["services.*.extends"] = v => ListNormalizer.ToMember(v, "service"),
        ["services.*.extra_hosts"] = ListNormalizer.ToHosts,
        ["services.*.gpus"] = DeviceNormalizer.ToRequests,
        ["services.*.healthcheck.test"] = CommandNormalizer.ToHealthTest,
        ["services.*.label_file"] = ListNormalizer.ToList,
        ["services.*.labels"] = ListNormalizer.ToMap,
        ["services.*.models"] = ListNormalizer.ToNames,
        ["services.*.networks"] = ListNormalizer.ToNames,
        ["services.*.ports"] = new PortNormalizer().ToLong,
        ["services.*.secrets"] = v => ListNormalizer.ToMembers(v, "source"),
        ["services.*.sysctls"] = ListNormalizer.ToMap,
        ["services.*.tmpfs"] = ListNormalizer.ToList,
        ["services.*.ulimits.*"] = ListNormalizer.ToSoftAndHard,
        ["services.*.volumes"] = VolumeNormalizer.ToLong,
        ["include"] = ListNormalizer.ToIncludes,
        ["networks.*"] = ListNormalizer.ToExternal,
        ["networks.*.labels"] = ListNormalizer.ToMap,
        ["volumes.*"] = ListNormalizer.ToExternal,
        ["volumes.*.labels"] = ListNormalizer.ToMap,
        ["secrets.*"] = ListNormalizer.ToExternal,
        ["secrets.*.labels"] = ListNormalizer.ToMap,
        ["configs.*"] = ListNormalizer.ToExternal,
        ["configs.*.labels"] = ListNormalizer.ToMap,
    };

    private HashSet<string>? _above;

    /// <summary>
    /// Leaves texts with variables unchanged, because their long form is unknown until the variables are replaced.
    /// </summary>
    public bool LeavesVariables { get; init; }

    /// <summary>The services that others extend, in all documents so far.</summary>
    public HashSet<string> ExtendedServices { get; } = new(StringComparer.Ordinal);

    public YamlNode.Mapping Apply(YamlNode.Mapping root) =>
        (YamlNode.Mapping)Apply(new YamlValue(root, "", problems), ComposeKeyPathPattern.Root);

    private YamlNode Apply(YamlValue value, string pattern)
    {
        if (value.Node.IsNull || value.Node.Tag is MergeTag.Reset)
            return value.Node;
        _above ??= ComposeKeyPathPattern.GetAncestors(_forms.Keys);
        if (_forms.TryGetValue(pattern, out var form))
            value = value with
            {
                Node = (LeavesVariables ? NormalizeUninterpolated(value, form) : form(value)) with
                {
                    Tag = value.Node.Tag,
                },
            };
        return _above.Contains(pattern) && value.Node is YamlNode.Mapping map
            ? ApplyToMembers(value, map, pattern)
            : value.Node;
    }

    private static YamlNode NormalizeUninterpolated(YamlValue value, Func<YamlValue, YamlNode> form)
    {
        if (IsOpen(value.Node))
            return value.Node;
        if (value.Node is not YamlNode.Sequence list || !list.Items.Any(IsOpen))
            return form(value);

        // If the list becomes a mapping, convert it as a whole or not at all; otherwise convert each item by itself.
        if (form(value with { Node = list with { Items = [] } }) is YamlNode.Mapping)
            return list.Items.All(HasOpenValue) ? form(value) : list;
        return list with
        {
            Items =
            [
                .. list.Items.SelectMany(i =>
                    IsOpen(i) ? [i] : ((YamlNode.Sequence)form(value with { Node = list with { Items = [i] } })).Items
                ),
            ],
        };
    }

    // NAME=${VALUE}
    private static bool HasOpenValue(YamlNode node)
    {
        if (node is not YamlNode.Scalar { Text: var text })
            return false;
        var dollar = text.IndexOf('$');
        return dollar < 0 || (text.IndexOf('=') is > 0 and var equals && equals < dollar);
    }

    private static bool IsOpen(YamlNode node) => node is YamlNode.Scalar scalar && scalar.Text.Contains('$');

    private YamlNode.Mapping ApplyToMembers(YamlValue value, YamlNode.Mapping map, string pattern)
    {
        var entries = new List<YamlMappingEntry>(map.Entries.Count);
        foreach (var entry in map.Entries)
        {
            var (member, place) = (value.GetMember(entry), ComposeKeyPathPattern.GetChild(pattern, entry.Key));
            var formed =
                place == "services.*"
                    ? problems.RunForService(entry.Key, () => Apply(member, place))
                    : Apply(member, place);
            if (place == "services.*.extends" && (formed as YamlNode.Mapping)?["service"] is YamlNode.Scalar extended)
                ExtendedServices.Add(extended.Text);
            entries.Add(ReferenceEquals(formed, entry.Value) ? entry : entry with { Value = formed });
        }

        return map with
        {
            Entries = entries,
        };
    }
}
