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
        foreach (var item in value.ReadItems())
        {
            if (item.Node is not YamlNode.Scalar { Kind: ScalarKind.Text } scalar)
                devices.Add(item.Node);
            else if (scalar.Text.Split(':') is { Length: <= 3 } fields)
                devices.Add(ToLongSyntax(item.Position, fields));
            else
                item.ReportError(
                    "bad_device",
                    $"{item.Path} {item.Shown} is not a valid device: too many colons.",
                    "Use HOST:CONTAINER:rwm."
                );
        }

        return list with
        {
            Items = devices,
        };
    }

    /// <summary>Converts <c>gpus: all</c> to a list with one item; options may be a list.</summary>
    public static YamlNode ToRequests(YamlValue value)
    {
        if (value.Node is YamlNode.Scalar { Text: "all" })
            return new YamlNode.Sequence(
                value.Position,
                [ListNormalizer.CreateMapping(value.Position, ("count", YamlNode.CreateText(value.Position, "all")))]
            );
        return ToOptionMaps(value, "options");
    }

    /// <summary>Converts a list of mappings in which one member may be a list of <c>NAME=value</c>.</summary>
    public static YamlNode ToOptionMaps(YamlValue value, string member) =>
        value.Node is not YamlNode.Sequence list
            ? value.Node
            : list with
            {
                Items =
                [
                    .. value
                        .ReadItems()
                        .Select(i =>
                            i.Node is YamlNode.Mapping map && map.Find(member) is { Value: YamlNode.Sequence } options
                                ? map.With(member, options.KeyPosition, ListNormalizer.ToMap(i.GetMember(options)))
                                : i.Node
                        ),
                ],
            };

    private static YamlNode.Mapping ToLongSyntax(SourcePosition position, string[] fields) =>
        ListNormalizer.CreateMapping(
            position,
            ("source", YamlNode.CreateText(position, fields[0])),
            (
                "target",
                YamlNode.CreateText(position, fields.Length > 1 && fields[1].Length > 0 ? fields[1] : fields[0])
            ),
            ("permissions", YamlNode.CreateText(position, fields.Length > 2 ? fields[2] : "rwm"))
        );
}
