using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.LongForms;

/// <summary>Parses <c>[SOURCE:]TARGET[:OPTION,OPTION]</c>.</summary>
internal static class VolumeNormalizer
{
    public static YamlNode ToLong(YamlValue value)
    {
        if (value.Node is not YamlNode.Sequence)
            return value.Node;
        var volumes = new List<YamlNode>();
        foreach (var item in value.ReadItems())
        {
            if (item.Node is not YamlNode.Scalar { Kind: ScalarKind.Text } scalar)
                volumes.Add(WithLabelMap(item));
            else if (Expand(item, scalar.Text) is { } volume)
                volumes.Add(volume);
        }

        return new YamlNode.Sequence(value.Position, volumes);
    }

    /// <summary>Whether a source is a path on the host, as opposed to the name of a volume.</summary>
    public static bool IsHostPath(string source) =>
        source.StartsWith('.') || source.StartsWith('/') || source.StartsWith('~') || IsWindowsPath(source);

    private static YamlNode WithLabelMap(YamlValue item) =>
        item.Node is YamlNode.Mapping map
        && map.Find("volume") is { Value: YamlNode.Mapping section } entry
        && section.Find("labels") is { Value: YamlNode.Sequence } labels
            ? map.With(
                "volume",
                entry.KeyPosition,
                section.With(
                    "labels",
                    labels.KeyPosition,
                    ListNormalizer.ToMap(item.GetMember(entry).GetMember(labels))
                )
            )
            : item.Node;

    private static YamlNode.Mapping? Expand(YamlValue item, string text)
    {
        var fields = SplitFields(text);
        var reason =
            fields.Count > 3 ? "it has too many colons"
            : fields.Exists(f => f.Length == 0) ? "one of its fields is empty"
            : null;
        if (reason is not null)
        {
            item.ReportError(
                "bad_volume",
                $"{item.Path} {item.Shown} is not a valid volume: {reason}.",
                "Use SOURCE:TARGET, for example data:/var/lib/data."
            );
            return null;
        }

        return ToLongSyntax(item, fields);
    }

    private static YamlNode.Mapping ToLongSyntax(YamlValue item, List<string> fields)
    {
        var position = item.Position;
        var source = fields.Count > 1 ? fields[0] : null;
        var isBind = source is not null && IsHostPath(source);
        var members = new List<(string, YamlNode)>
        {
            ("type", YamlNode.CreateText(position, isBind ? "bind" : "volume")),
            ("target", YamlNode.CreateText(position, fields.Count > 1 ? fields[1] : fields[0])),
        };
        if (source is not null)
            members.Add(("source", YamlNode.CreateText(position, source)));

        var bind = new List<(string, YamlNode)>();
        if (isBind)
            bind.Add(("create_host_path", YamlNode.CreateBool(position, true)));
        foreach (var option in fields.Count > 2 ? fields[2].Split(',') : [])
            AddOption(item, option, members, bind);
        if (bind.Count > 0)
            members.Add(("bind", ListNormalizer.CreateMapping(position, bind)));
        return ListNormalizer.CreateMapping(position, members);
    }

    private static void AddOption(
        YamlValue item,
        string option,
        List<(string Key, YamlNode)> members,
        List<(string, YamlNode)> bind
    )
    {
        var position = item.Position;
        switch (option)
        {
            case "ro" or "rw":
                members.RemoveAll(m => m.Key == "read_only");
                members.Add(("read_only", YamlNode.CreateBool(position, option is "ro")));
                break;
            case "nocopy":
                members.Add(
                    ("volume", ListNormalizer.CreateMapping(position, ("nocopy", YamlNode.CreateBool(position, true))))
                );
                break;
            case "z" or "Z":
                bind.Add(("selinux", YamlNode.CreateText(position, option)));
                break;
            case "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave":
                bind.Add(("propagation", YamlNode.CreateText(position, option)));
                break;
            case "cached" or "delegated" or "consistent":
                // These options tune file sharing with a virtual machine on macOS and have no effect on Linux.
                break;
            default:
                item.Log.Warn(
                    position,
                    "volume_option",
                    $"{item.Path}: the option {ComposeProblemCollector.Quote(option)} is unknown and has no effect.",
                    "Valid options are ro, rw, nocopy, z, Z and the propagation modes."
                );
                break;
        }
    }

    private static List<string> SplitFields(string text)
    {
        var fields = new List<string>();
        var (start, open) = (0, 0);
        for (var i = 0; i < text.Length; i++)
        {
            open += UpdateBraceDepth(text, i, open);
            if (text[i] is not ':' || open > 0 || IsDrive(text, start, i))
                continue;
            fields.Add(text[start..i]);
            start = i + 1;
        }

        fields.Add(text[start..]);
        return fields;
    }

    // A colon between ${ and } belongs to a variable that is not replaced yet. source: compose-go format/volume.go
    private static int UpdateBraceDepth(string text, int index, int open) =>
        text[index] switch
        {
            '$' when index + 1 < text.Length && text[index + 1] is '{' => 1,
            '}' when open > 0 => -1,
            _ => 0,
        };

    private static bool IsDrive(string text, int start, int colon) =>
        colon - start == 1 && colon + 1 < text.Length && IsWindowsPath(text.AsSpan(start));

    // A single letter before a slash is a volume's name here, not a drive: the engine runs on Linux.
    private static bool IsWindowsPath(ReadOnlySpan<char> text) =>
        text.StartsWith(@"\\") || (text.Length > 2 && char.IsAsciiLetter(text[0]) && text[1] is ':' && text[2] is '\\');
}
