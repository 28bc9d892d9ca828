using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.LongForms;

/// <summary>Converts <c>HOST[:CONTAINER[:PERMISSIONS]]</c> and <c>gpus</c> to the long form.</summary>
internal static class DeviceNormalizer
{
    public static YamlNode ToLong(YamlValue value)
    {
        if (value.Node is not YamlNode.Sequence list)
            return value.Node;
        var devices = new List<YamlNode>();
        foreach (var item in value.Items())
        {
            if (item.Node is not YamlNode.Scalar { Kind: ScalarKind.Text } scalar)
                devices.Add(item.Node);
            else if (scalar.Text.Split(':') is { Length: <= 3 } fields)
                devices.Add(Long(item.Position, fields));
            else
                item.Error("bad_device", $"{item.Path} {item.Shown} is not a valid device: too many colons.", "Use HOST:CONTAINER:rwm.");
        }

        return list with { Items = devices };
    }

    /// <summary>Converts <c>gpus: all</c> to a list with one item; options may be a list.</summary>
    public static YamlNode ToRequests(YamlValue value)
    {
        if (value.Node is YamlNode.Scalar { Text: "all" })
            return new YamlNode.Sequence(value.Position, [ListNormalizer.MapOf(value.Position, ("count", YamlNode.TextAt(value.Position, "all")))]);
        return ToOptionMaps(value, "options");
    }

    /// <summary>Converts a list of mappings in which one member may be a list of <c>NAME=value</c>.</summary>
    public static YamlNode ToOptionMaps(YamlValue value, string member) => value.Node is not YamlNode.Sequence list
        ? value.Node
        : list with
        {
            Items =
            [
                .. value.Items().Select(i => i.Node is YamlNode.Mapping map && map.Find(member) is { Value: YamlNode.Sequence } options
                    ? map.With(member, options.KeyPosition, ListNormalizer.ToMap(i.Member(options)))
                    : i.Node),
            ],
        };

    private static YamlNode.Mapping Long(SourcePosition at, string[] fields) => ListNormalizer.MapOf(
        at,
        ("source", YamlNode.TextAt(at, fields[0])),
        ("target", YamlNode.TextAt(at, fields.Length > 1 && fields[1].Length > 0 ? fields[1] : fields[0])),
        ("permissions", YamlNode.TextAt(at, fields.Length > 2 ? fields[2] : "rwm")));
}
