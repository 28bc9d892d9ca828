using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry conditions</c></summary>
internal static class ConditionsCommand
{
    public static Command Create(SharedArguments shared) =>
        new Command("conditions", "List what is wrong in the cluster. With -o wide, also how to fix it")
            .WithListOptions(shared, canWatch: false)
            .WithAction(shared, (context, ct) => context.ListAsync(ClusterApi.ListConditions, DefineTable, ct));

    /// <summary>Returns for example <c>node three</c>.</summary>
    public static string FormatSubject(Condition condition) =>
        condition.Kind == Condition.OfCluster ? condition.Kind : $"{condition.Kind} {condition.Subject}";

    private static TableDefinition<Condition> DefineTable() =>
        new(
            ApiJsonContext.Default.Condition,
            condition => condition.Subject,
            condition => condition.Subject,
            [
                new("OBJECT", (condition, _) => FormatSubject(condition)),
                new("TYPE", (condition, _) => condition.Type),
                new("STATUS", (condition, _) => $"{condition.Status}", IsWide: true),
                new("REASON", (condition, _) => condition.Reason),
                new("SINCE", (condition, cell) =>
                    condition.Since is { } since ? AgeFormatter.FormatAgo(cell.Now, since) : ""
                ),
                new("MESSAGE", (condition, _) => condition.Message),
                new("FIX", (condition, _) => condition.Fix, IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<Condition>>
            {
                ["kind"] = new(condition => [condition.Kind]),
                ["subject"] = new(condition => [condition.Subject]),
                ["type"] = new(condition => [condition.Type]),
                ["stack"] = new(condition => [condition.Stack ?? ""]),
            }
        )
        {
            OptionalColumns = ["REASON", "SINCE"],
        };
}
