using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>depends_on</c> in long form.</summary>
internal static class DependsOnMapper
{
    private static readonly Dictionary<string, DependencyCondition> Conditions = new()
    {
        ["service_started"] = DependencyCondition.Started,
        ["service_healthy"] = DependencyCondition.Healthy,
        ["service_completed_successfully"] = DependencyCondition.CompletedSuccessfully,
    };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<Dependency>> Table = new(
        "services.*.depends_on.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<Dependency>, YamlValue>>
        {
            ["condition"] = static (d, v) =>
                d.Value = v.TryChoice(Conditions, out var condition) ? d.Value with { Condition = condition } : d.Value,
            ["required"] = static (d, v) => d.Value = d.Value with { Required = v.ReadBool() ?? true },
            ["restart"] = static (d, v) => d.Value = d.Value with { Restart = v.ReadBool() ?? false },
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        foreach (var (entry, member) in value.ReadMembers())
        {
            var builder = new ImmutableRecordBuilder<Dependency>(new Dependency(entry.Key));
            if (member.Node is YamlNode.Mapping map && map["condition"] is null)
                member.ReportError(
                    "no_condition",
                    $"{member.Path} has no condition.",
                    $"Add one of {string.Join(", ", Conditions.Keys)}."
                );
            Table.Read(member, builder);
            service.DependsOn.Add((builder.Value, entry.KeyPosition));
        }
    }
}
