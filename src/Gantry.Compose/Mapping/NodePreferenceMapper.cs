using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Parses <c>x-gantry.prefer</c>: constraints that nodes should meet, with weights.</summary>
internal static class NodePreferenceMapper
{
    private const int MaxWeight = 100;

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NodePreference>> Table = new(
        "services.*.x-gantry.prefer[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<NodePreference>, YamlValue>>
        {
            ["constraint"] = static (d, v) => d.Value = d.Value with { Constraint = v.ReadNonEmptyString() ?? "" },
            ["weight"] = static (d, v) =>
                d.Value = d.Value with { Weight = ReadWeight(v, min: -MaxWeight) ?? d.Value.Weight },
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        var preferences = new List<NodePreference>();
        foreach (var item in value.ReadItems())
        {
            var builder = new ImmutableRecordBuilder<NodePreference>(new NodePreference("", MaxWeight));
            Table.Read(item, builder);
            if (item.Node is YamlNode.Mapping map && map["constraint"] is null or { IsNull: true })
                item.ReportError(
                    "bad_preference",
                    $"{item.Path} has no constraint.",
                    "For example `constraint: node.labels.disk == ssd`."
                );
            preferences.Add(builder.Value);
        }

        service.Preferences = value;
        service.Placement = service.Placement with { Preferences = preferences };
    }

    /// <returns>The weight, or null after reporting an invalid value.</returns>
    public static int? ReadWeight(YamlValue value, int min)
    {
        if (value.ReadInt(min) is not { } weight)
            return null;
        if (weight is not 0 and <= MaxWeight)
            return weight;
        value.ReportError(
            "bad_number",
            $"{value.Path} must be from {min} to {MaxWeight}{(min < 0 ? ", and not 0" : "")}, but it is {weight}."
        );
        return null;
    }
}
