using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.LongForms;

/// <summary>
/// Converts values that may be a text, a list or a mapping to their long form. Anything else is left unchanged: the
/// mapping stage reports it.
/// </summary>
internal static class ListNormalizer
{
    /// <summary>Converts <c>- NAME=value</c> to <c>NAME: value</c>; a name without a value gets null.</summary>
    public static YamlNode ToMap(YamlValue value)
    {
        if (value.Node is not YamlNode.Sequence)
            return value.Node;

        var entries = new List<YamlMappingEntry>();
        var places = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var item in value.ReadItems())
        {
            if (ParseEntry(item) is not { } entry)
                continue;
            if (places.TryAdd(entry.Key, entries.Count))
                entries.Add(entry);
            else
                entries[places[entry.Key]] = entry;
        }

        return new YamlNode.Mapping(value.Position, entries);
    }

    /// <summary>
    /// Like <see cref="ToMap"/>, but rejects <c>- NAME = value</c>, which would set a variable whose name ends with a
    /// space.
    /// </summary>
    public static YamlNode ToVariables(YamlValue value)
    {
        if (value.Node is YamlNode.Sequence)
        {
            foreach (var item in value.ReadItems())
            {
                if (
                    item.Node is YamlNode.Scalar scalar
                    && scalar.Text.Split('=')[0] is { Length: > 0 } name
                    && char.IsWhiteSpace(name[^1])
                )
                    item.ReportError(
                        "bad_variable",
                        $"{item.Path}: the name {ComposeProblemCollector.Quote(name)} ends with a space.",
                        "Use NAME=value, without spaces around '='."
                    );
            }
        }

        return ToMap(value);
    }

    /// <summary>Converts a text to a list with one item.</summary>
    public static YamlNode ToList(YamlValue value) =>
        value.Node is YamlNode.Scalar ? new YamlNode.Sequence(value.Position, [value.Node]) : value.Node;

    /// <summary>Converts a text to a mapping with one member.</summary>
    public static YamlNode ToMember(YamlValue value, string key) =>
        value.Node is YamlNode.Scalar ? CreateMapping(value.Position, (key, value.Node)) : value.Node;

    /// <summary>Converts a list of names to a mapping without values.</summary>
    public static YamlNode ToNames(YamlValue value) => ToMappingByName(value, YamlNode.CreateNull);

    public static YamlNode ToDependencies(YamlValue value) =>
        ToMappingByName(value, position =>
            CreateMapping(
                position,
                ("condition", YamlNode.CreateText(position, "service_started")),
                ("required", YamlNode.CreateBool(position, true))
            )
        );

    public static YamlNode ToPaths(YamlValue value) => ToMembers(value with { Node = ToList(value) }, "path");

    /// <summary>Converts each text in a list to a mapping with one member.</summary>
    public static YamlNode ToMembers(YamlValue value, string key) =>
        value.Node is YamlNode.Sequence list
            ? list with
            {
                Items =
                [
                    .. list.Items.Select(i =>
                        i is YamlNode.Scalar { Kind: not ScalarKind.Null } ? CreateMapping(i.Position, (key, i)) : i
                    ),
                ],
            }
            : value.Node;

    /// <summary>Converts <c>- FILE</c> to <c>path: [FILE]</c>, and single paths to lists.</summary>
    public static YamlNode ToIncludes(YamlValue value)
    {
        return value.Node is YamlNode.Sequence list
            ? list with
            {
                Items = [.. value.ReadItems().Select(NormalizeInclude)],
            }
            : value.Node;

        static YamlNode NormalizeInclude(YamlValue item) =>
            item.Node switch
            {
                YamlNode.Scalar { IsNull: false } path => CreateMapping(
                    path.Position,
                    ("path", new YamlNode.Sequence(path.Position, [path]))
                ),
                YamlNode.Mapping map => map with
                {
                    Entries =
                    [
                        .. map.Entries.Select(e =>
                            e.Key is ("path" or "env_file") && !e.Value.IsNull
                                ? e with
                                {
                                    Value = ToList(item.GetMember(e)),
                                }
                                : e
                        ),
                    ],
                },
                var other => other,
            };
    }

    public static YamlNode ToSoftAndHard(YamlValue value) =>
        value.Node is YamlNode.Scalar
            ? CreateMapping(value.Position, ("soft", value.Node), ("hard", value.Node))
            : value.Node;

    /// <summary>Converts <c>host: ip</c> and <c>host: [ip, ip]</c> to <c>host=ip</c>.</summary>
    public static YamlNode ToHosts(YamlValue value)
    {
        if (value.Node is not YamlNode.Mapping map)
            return value.Node;
        var lines =
            from entry in map.Entries
            from ip in entry.Value is YamlNode.Sequence list ? list.Items : [entry.Value]
            select ip is YamlNode.Scalar scalar
                ? YamlNode.CreateText(entry.KeyPosition, $"{entry.Key}={scalar.Text}")
                : ip;
        return new YamlNode.Sequence(map.Position, [.. lines]);
    }

    /// <summary>Converts the old form <c>external: {name: x}</c> to <c>external: true</c> and <c>name: x</c>.</summary>
    public static YamlNode ToExternal(YamlValue value)
    {
        if (
            value.Node is not YamlNode.Mapping map
            || map["external"] is not YamlNode.Mapping { Entries: [{ Key: "name" } name] } external
        )
            return value.Node;
        if (
            map["name"] is YamlNode.Scalar { IsNull: false } specified
            && specified.Text != (name.Value as YamlNode.Scalar)?.Text
        )
            value.ReportError(
                "external_conflict",
                $"{value.Path} has two names: {ComposeProblemCollector.Quote(specified.Text)}, and another one under `external`.",
                "Use `external: true` and a single `name:`."
            );
        value.Log.Warn(
            external.Position,
            "external_name",
            $"{value.Path}.external.name is deprecated.",
            "Use `external: true` with `name:` next to it."
        );
        return map.With("external", external.Position, YamlNode.CreateBool(external.Position, true))
            .With("name", name.KeyPosition, name.Value);
    }

    public static YamlNode.Mapping CreateMapping(
        SourcePosition position,
        params IEnumerable<(string Key, YamlNode Value)> members
    ) => new(position, [.. members.Select(m => new YamlMappingEntry(m.Key, position, m.Value))]);

    private static YamlNode ToMappingByName(YamlValue value, Func<SourcePosition, YamlNode> member)
    {
        if (value.Node is not YamlNode.Sequence)
            return value.Node;
        var entries = new List<YamlMappingEntry>();
        foreach (var item in value.ReadItems())
        {
            if (item.ReadNonEmptyString() is { } name && entries.TrueForAll(e => e.Key != name))
                entries.Add(new YamlMappingEntry(name, item.Position, member(item.Position)));
        }

        return new YamlNode.Mapping(value.Position, entries);
    }

    private static YamlMappingEntry? ParseEntry(YamlValue item)
    {
        if (item.Node is not YamlNode.Scalar { Kind: not ScalarKind.Null } scalar)
        {
            item.ReportTypeMismatch(
                "text",
                item.Node is YamlNode.Mapping { Entries: [{ Value: YamlNode.Scalar only } first, ..] }
                    ? $"Write list items as {first.Key}={only.Text}, or remove the dashes."
                    : null
            );
            return null;
        }

        var equals = scalar.Text.IndexOf('=');
        if (equals < 0)
            return new YamlMappingEntry(scalar.Text, scalar.Position, YamlNode.CreateNull(scalar.Position));
        if (equals > 0)
            return new YamlMappingEntry(
                scalar.Text[..equals],
                scalar.Position,
                YamlNode.CreateText(scalar.Position, scalar.Text[(equals + 1)..])
            );
        item.ReportError("empty_value", $"{item.Path} has no name before '='.");
        return null;
    }
}
