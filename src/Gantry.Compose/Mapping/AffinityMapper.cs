using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Parses <c>x-gantry.affinity</c> and <c>x-gantry.anti_affinity</c>: a service's name alone, or with a weight.
/// </summary>
internal static class AffinityMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> AffinityTable = CreateEntryTable(
        "services.*.x-gantry.affinity[]"
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> AntiAffinityTable =
        CreateEntryTable("services.*.x-gantry.anti_affinity[]");

    public static void Read(ServiceDeclaration service, YamlValue value, bool isApart)
    {
        foreach (var item in value.ReadItems())
        {
            var affinity =
                item.Node is YamlNode.Scalar
                    ? new ServiceAffinity(item.ReadNonEmptyString() ?? "")
                    : ReadEntry(item, isApart ? AntiAffinityTable : AffinityTable);
            if (affinity.Service.Length > 0)
                service.Affinities.Add(new AffinityDeclaration(affinity, isApart, item.Path, item.Position));
        }
    }

    private static ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> CreateEntryTable(string keyPath) =>
        new(
            keyPath,
            new Dictionary<string, Action<ImmutableRecordBuilder<ServiceAffinity>, YamlValue>>
            {
                ["service"] = static (d, v) => d.Value = d.Value with { Service = v.ReadNonEmptyString() ?? "" },
                ["weight"] = static (d, v) =>
                    d.Value = d.Value with { Weight = NodePreferenceMapper.ReadWeight(v, min: 1) },
            }
        );

    private static ServiceAffinity ReadEntry(
        YamlValue item,
        ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> table
    )
    {
        var builder = new ImmutableRecordBuilder<ServiceAffinity>(new ServiceAffinity(""));
        table.Read(item, builder);
        if (item.Node is YamlNode.Mapping map && map["service"] is null or { IsNull: true })
            item.ReportError(
                "bad_affinity",
                $"{item.Path} has no service.",
                "Add `service:` with the name of another service in this file."
            );
        return builder.Value;
    }
}
