using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>logging</c>.</summary>
internal static class LogDriverMapper
{
    private const string DefaultDriver = "json-file";

    /// <summary>
    /// Used if the file has no <c>logging</c>: the engine's own default grows without limit (architecture 4.1, Bounds).
    /// </summary>
    public static readonly LogDriverConfig Default = new(
        DefaultDriver,
        new SortedDictionary<string, string>(StringComparer.Ordinal) { ["max-file"] = "3", ["max-size"] = "10m" }
    );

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
            new LogDriverConfig(DefaultDriver, new Dictionary<string, string>())
        );
        Table.Read(value, builder);
        return builder.Value;
    }
}
