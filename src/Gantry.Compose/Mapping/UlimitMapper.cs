using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>ulimits</c> in long form.</summary>
internal static class UlimitMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<Ulimit>> Table = new(
        "services.*.ulimits.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<Ulimit>, YamlValue>>
        {
            ["hard"] = static (d, v) => d.Value = d.Value with { Hard = v.ReadLong(min: -1) ?? 0 },
            ["soft"] = static (d, v) => d.Value = d.Value with { Soft = v.ReadLong(min: -1) ?? 0 },
        }
    );

    public static List<Ulimit> Read(YamlValue value)
    {
        var limits = new List<Ulimit>();
        foreach (var (entry, member) in value.ReadMembers())
        {
            var builder = new ImmutableRecordBuilder<Ulimit>(new Ulimit(entry.Key, 0, 0));
            Table.Read(member, builder);
            var limit = builder.Value;
            if (limit.Hard != -1 && (limit.Soft == -1 || limit.Soft > limit.Hard))
                member.ReportError("bad_ulimit", $"The soft limit of {member.Path} is above its hard limit.");
            limits.Add(limit);
        }

        return [.. limits.OrderBy(l => l.Name, StringComparer.Ordinal)];
    }
}
