using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>blkio_config</c>.</summary>
internal static class BlockIoMapper
{
    private const int MinWeight = 10;
    private const int MaxWeight = 1000;

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BlockIoWeight>> WeightTable = new(
        "services.*.blkio_config.weight_device[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<BlockIoWeight>, YamlValue>>
        {
            ["path"] = static (d, v) => d.Value = d.Value with { Path = v.ReadNonEmptyString() ?? "" },
            ["weight"] = static (d, v) => d.Value = d.Value with { Weight = ReadWeight(v) },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BlockIoRateLimit>> ReadBytesTable = CreateRateTable(
        "device_read_bps",
        static v => v.ReadByteSize()
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BlockIoRateLimit>> ReadOperationsTable =
        CreateRateTable("device_read_iops", static v => v.ReadLong());

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BlockIoRateLimit>> WriteBytesTable = CreateRateTable(
        "device_write_bps",
        static v => v.ReadByteSize()
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BlockIoRateLimit>> WriteOperationsTable =
        CreateRateTable("device_write_iops", static v => v.ReadLong());

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BlockIoTuning>> Table = new(
        "services.*.blkio_config",
        new Dictionary<string, Action<ImmutableRecordBuilder<BlockIoTuning>, YamlValue>>
        {
            ["device_read_bps"] = static (d, v) => d.Value = d.Value with { ReadBytes = ReadRates(v, ReadBytesTable) },
            ["device_read_iops"] = static (d, v) =>
                d.Value = d.Value with { ReadOperations = ReadRates(v, ReadOperationsTable) },
            ["device_write_bps"] = static (d, v) =>
                d.Value = d.Value with { WriteBytes = ReadRates(v, WriteBytesTable) },
            ["device_write_iops"] = static (d, v) =>
                d.Value = d.Value with { WriteOperations = ReadRates(v, WriteOperationsTable) },
            ["weight"] = static (d, v) => d.Value = d.Value with { Weight = ReadWeight(v) },
            ["weight_device"] = static (d, v) =>
                d.Value = d.Value with
                {
                    WeightDevices = ReadEach(v, WeightTable, new BlockIoWeight("", 0), static w => w.Path),
                },
        }
    );

    /// <returns>Null if the section is empty.</returns>
    public static BlockIoTuning? Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<BlockIoTuning>(new BlockIoTuning());
        Table.Read(value, builder);
        var io = builder.Value;
        var lists =
            io.WeightDevices.Count
            + io.ReadBytes.Count
            + io.ReadOperations.Count
            + io.WriteBytes.Count
            + io.WriteOperations.Count;
        return io.Weight + lists == 0 ? null : io;
    }

    private static ComposeKeyTable<ImmutableRecordBuilder<BlockIoRateLimit>> CreateRateTable(
        string key,
        Func<YamlValue, long?> rate
    ) =>
        new(
            $"services.*.blkio_config.{key}[]",
            new Dictionary<string, Action<ImmutableRecordBuilder<BlockIoRateLimit>, YamlValue>>
            {
                ["path"] = static (d, v) => d.Value = d.Value with { Path = v.ReadNonEmptyString() ?? "" },
                ["rate"] = (d, v) => d.Value = d.Value with { PerSecond = rate(v) ?? 0 },
            }
        );

    private static List<T> ReadEach<T>(
        YamlValue value,
        ComposeKeyTable<ImmutableRecordBuilder<T>> table,
        T empty,
        Func<T, string> getPath
    )
    {
        var all = new List<T>();
        foreach (var item in value.ReadItems())
        {
            var builder = new ImmutableRecordBuilder<T>(empty);
            table.Read(item, builder);
            if (getPath(builder.Value).Length == 0)
                item.ReportError(
                    "bad_device",
                    $"{item.Path} has no path.",
                    "Add `path:` with the path of the device on the node."
                );
            all.Add(builder.Value);
        }

        return all;
    }

    private static List<BlockIoRateLimit> ReadRates(
        YamlValue value,
        ComposeKeyTable<ImmutableRecordBuilder<BlockIoRateLimit>> table
    ) => ReadEach(value, table, new BlockIoRateLimit("", 0), static r => r.Path);

    private static int ReadWeight(YamlValue value)
    {
        var weight = value.ReadInt() ?? 0;
        if (weight is 0 or (>= MinWeight and <= MaxWeight))
            return weight;
        value.ReportError(
            "bad_number",
            $"{value.Path} must be from {MinWeight} to {MaxWeight}, but it is {value.Shown}."
        );
        return 0;
    }
}
