using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary>Defines the table that lists task moves.</summary>
internal static class TaskMoveTableDefinition
{
    public static TableDefinition<RebalanceMove> Create() =>
        new(
            ApiJsonContext.Default.RebalanceMove,
            move => move.Id.ToString(),
            move => move.Task,
            [
                new("TASK", (move, _) => move.Task),
                new("FROM", (move, _) => move.From),
                new("TO", (move, _) => move.To),
                new("WHY", (move, cell) => cell.Truncate(move.Why, 80)),
            ],
            new Dictionary<string, FilterKeyDefinition<RebalanceMove>>
            {
                ["task"] = new(move => [move.Task]),
                ["node"] = new(move => [move.From, move.To]),
            }
        );
}
