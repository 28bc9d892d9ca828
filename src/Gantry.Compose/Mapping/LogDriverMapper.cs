using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>logging</c>.</summary>
internal static class LogDriverMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<LogDriverConfig>> Table = new(
        "services.*.logging",
        new Dictionary<string, Action<ImmutableRecordBuilder<LogDriverConfig>, YamlValue>>
        {
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.ReadNonEmptyString() ?? d.Value.Driver },
            ["options"] = static (d, v) => d.Value = d.Value with { Options = v.ReadStringMap() },
        }
    );

    public static LogDriverConfig Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<LogDriverConfig>(
            new LogDriverConfig(LogDriverConfig.Default.Driver, new Dictionary<string, string>())
        );
        Table.Read(value, builder);
        return builder.Value;
    }
}
