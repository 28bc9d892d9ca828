using System.Globalization;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;

namespace Gantry.Manager.State.Tables;

/// <summary>Gives an operation that an earlier version has stored its typed input. Pure.</summary>
internal static class LegacyOperationConverter
{
    public static NodeOperation Convert(NodeOperation stored)
    {
        if (stored.LegacyValues is not { Count: > 0 } values)
            return stored;

        var operation = stored with
        {
            LegacyValues = null,
            RepositoryStack = values.GetValueOrDefault("repository"),
            Member = values.TryGetValue("member", out var member) ? NodeId.Parse(member) : null,
            Swarm = values.GetValueOrDefault("swarm"),
        };
        if (stored.Type == NodeOperationType.RestoreVolumes)
            return operation with { Restore = ReadRestore(values) };
        if (stored.Type == NodeOperationType.FailOverVolume)
            return operation with { Failover = ReadFailover(values) };
        if (stored.Type == NodeOperationType.Import)
            return operation with { Import = ReadImport(values) };
        if (stored.Type == NodeOperationType.Reboot)
            return operation with { Reboot = ReadReboot(values) };
        if (stored.Type == NodeOperationType.DrillBackup && values.TryGetValue("name", out var name))
            return operation with { Drill = new(values["backup"], name) };
        return operation;
    }

    private static RestoreInput ReadRestore(IReadOnlyDictionary<string, string> values) =>
        new(
            values["backup"],
            values["snapshots"].Split(' '),
            values["volumes"].Split(' '),
            values.GetValueOrDefault("path")
        )
        {
            IsInstalled = values.ContainsKey("installed"),
        };

    private static FailoverInput ReadFailover(IReadOnlyDictionary<string, string> values) =>
        new(values["volumes"].Split(' '), DateTimeOffset.Parse(values["sync"], CultureInfo.InvariantCulture));

    private static ImportInput ReadImport(IReadOnlyDictionary<string, string> values) =>
        new(Enum.Parse<ImportSource>(values["source"]), values["stacks"].Split(' '), values["fingerprint"]);

    private static RebootProgress ReadReboot(IReadOnlyDictionary<string, string> values) =>
        new(values["bootId"], Enum.Parse<NodeAvailability>(values["availability"]));
}
