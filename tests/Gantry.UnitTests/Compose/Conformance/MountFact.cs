using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>
/// Normalizes a mount to its target and one string. Includes tmpfs mounts, under whichever key they appear.
/// </summary>
internal sealed class MountFact(YamlNode.Mapping root, ConfigValues values)
{
    /// <param name="kind">
    /// The type of a bare path: an anonymous volume under <c>volumes</c>, or a tmpfs under <c>tmpfs</c>.
    /// </param>
    public (string Target, string Fact) Parse(YamlNode node, string kind) =>
        node is YamlNode.Mapping map ? ParseLong(map) : ParseShort(values.GetText(node), kind);

    private (string Target, string Fact) ParseLong(YamlNode.Mapping mount)
    {
        var type = values.GetText(mount["type"]);
        var source = mount["source"] is { IsNull: false } specified ? values.GetText(specified) : "";
        var options = new List<string>();
        if (mount["read_only"] is { } readOnly && values.GetText(readOnly) is "true")
            options.Add("ro");
        foreach (var section in new[] { "bind", "volume", "tmpfs" })
        {
            foreach (var entry in (mount[section] as YamlNode.Mapping)?.Entries ?? [])
            {
                var value = values.Canonical(entry.Key, entry.Value);
                var isDefault =
                    (entry.Key, value) is ("create_host_path", "true") or ("nocopy", "false") or ("size", "0");
                if (!isDefault && !values.IsDropped(entry.Key))
                    options.Add($"{entry.Key}={(entry.Key is "mode" ? ConfigValues.Mode(value) : value)}");
            }
        }

        return (PathNormalizer.Clean(values.GetText(mount["target"])), Fact(type, source, options));
    }

    private (string Target, string Fact) ParseShort(string text, string kind)
    {
        var fields = text.Split(':', 3);
        if (kind == "tmpfs" || fields.Length == 1)
            return (
                PathNormalizer.Clean(fields[0]),
                Fact(kind, "", fields.Skip(1).SelectMany(o => o.Split(',')).Select(Canonical))
            );

        var isBind = fields[0].StartsWith('/') || fields[0].StartsWith('.') || fields[0].StartsWith('~');
        var options =
            fields.Length > 2
                ? fields[2].Split(',').Where(o => o is not ("rw" or "cached" or "delegated" or "consistent"))
                : [];
        return (
            PathNormalizer.Clean(fields[1]),
            Fact(isBind ? "bind" : "volume", fields[0], options.Where(o => !values.IsDropped(o)).Select(Long))
        );
    }

    private static string Long(string option) =>
        option switch
        {
            "z" or "Z" => $"selinux={option}",
            "nocopy" => "nocopy=true",
            "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave" => $"propagation={option}",
            _ => option,
        };

    private static string Canonical(string option)
    {
        if (
            option.StartsWith("size=", StringComparison.Ordinal)
            && ByteSizeParser.Parse(option["size=".Length..]) is { } size
        )
            return $"size={size}";
        return option.StartsWith("mode=", StringComparison.Ordinal)
            ? $"mode={option["mode=".Length..].TrimStart('0')}"
            : option;
    }

    private string Fact(string type, string source, IEnumerable<string> options)
    {
        var from =
            type == "volume" && source.Length > 0 ? values.GetName(root, "volumes", source)
            : source.Length > 0 ? PathNormalizer.Clean(source)
            : "";
        return string.Join(
            ' ',
            new[] { type, from }
                .Concat(options.Where(o => o.Length > 0).Order(StringComparer.Ordinal))
                .Where(p => p.Length > 0)
        );
    }
}
