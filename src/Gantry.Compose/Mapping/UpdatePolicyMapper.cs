using System.Globalization;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>update_config</c> and <c>rollback_config</c>.</summary>
internal static class UpdatePolicyMapper
{
    private static readonly Dictionary<string, UpdateFailureAction> Actions = new()
    {
        ["continue"] = UpdateFailureAction.Continue,
        ["pause"] = UpdateFailureAction.Pause,
        ["rollback"] = UpdateFailureAction.Rollback,
    };

    private static readonly Dictionary<string, UpdateOrder> Orders = new()
    {
        ["start-first"] = UpdateOrder.StartFirst,
        ["stop-first"] = UpdateOrder.StopFirst,
    };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<UpdatePolicy>> UpdateTable = CreateTable(
        "services.*.deploy.update_config",
        isRollback: false
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<UpdatePolicy>> RollbackTable = CreateTable(
        "services.*.deploy.rollback_config",
        isRollback: true
    );

    public static UpdatePolicy Read(YamlValue value, ComposeKeyTable<ImmutableRecordBuilder<UpdatePolicy>> table)
    {
        var builder = new ImmutableRecordBuilder<UpdatePolicy>(UpdatePolicy.Default);
        table.Read(value, builder);
        return builder.Value;
    }

    private static ComposeKeyTable<ImmutableRecordBuilder<UpdatePolicy>> CreateTable(string keyPath, bool isRollback) =>
        new(
            keyPath,
            new Dictionary<string, Action<ImmutableRecordBuilder<UpdatePolicy>, YamlValue>>
            {
                ["delay"] = static (d, v) => d.Value = d.Value with { Delay = v.ReadDuration() ?? default },
                ["failure_action"] = (d, v) => d.Value = d.Value with { FailureAction = ReadAction(v, isRollback) },
                ["max_failure_ratio"] = static (d, v) => d.Value = d.Value with { MaxFailureRatio = ReadRatio(v) },
                ["monitor"] = static (d, v) => d.Value = d.Value with { Monitor = v.ReadDuration() },
                ["order"] = static (d, v) =>
                    d.Value = v.TryChoice(Orders, out var order) ? d.Value with { Order = order } : d.Value,
                ["parallelism"] = static (d, v) => d.Value = d.Value with { Parallelism = v.ReadInt() ?? 1 },
            }
        );

    // source: swarmkit manager/orchestrator/update/updater.go
    private static UpdateFailureAction? ReadAction(YamlValue value, bool isRollback)
    {
        if (!value.TryChoice(Actions, out var action))
            return null;
        if (isRollback && action is UpdateFailureAction.Rollback)
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path}: a failed rollback cannot be rolled back; it is paused instead.",
                "Use pause."
            );
        return action;
    }

    private static double ReadRatio(YamlValue value)
    {
        if (
            value.Node is YamlNode.Scalar scalar
            && double.TryParse(scalar.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var ratio)
            && ratio is >= 0 and <= 1
        )
            return ratio;
        value.ReportError(
            "bad_number",
            $"{value.Path} must be a number from 0 to 1, but it is {value.Shown}.",
            "For example 0.1."
        );
        return 0;
    }
}
