using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry rebalance</c></summary>
internal static class RebalanceCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "rebalance",
            "Distribute running tasks more evenly over the nodes by moving a few of them. Tasks with data on their node are not moved"
        );
        var moves = command.Declare(
            CreateNumberOption(
                "--moves",
                "Maximum number of tasks to move at a time, including those already moving",
                RebalanceRequest.DefaultMoves
            )
        );
        var perService = command.Declare(
            CreateNumberOption(
                "--per-service",
                "Maximum number of tasks to move per service",
                RebalanceRequest.DefaultPerService
            )
        );
        return command
            .With(shared.Common.DryRun)
            .WithListOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var listPrinter = context.CreateListPrinter(TaskMoveTableDefinition.Create());
                var request = new RebalanceRequest(context.Get(moves), context.Get(perService));
                var (items, revision, warnings) = await context.ChangeAsync(ClusterApi.Rebalance.Bind(request), ct);
                foreach (var warning in warnings ?? [])
                    context.Printer.WriteWarning(warning);
                if (items.Count == 0 && context.GetOutputFormat() is OutputFormat.Table)
                    context.Printer.WriteLine(
                        warnings is [_, ..]
                            ? "No task can be moved without its data."
                            : "The cluster is already balanced: no tasks need to be moved."
                    );
                else
                    listPrinter.Print(new(items, revision));
                return ExitCode.Ok;
            });
    }

    private static Option<int> CreateNumberOption(string name, string description, int fallback) =>
        new(name)
        {
            Description = $"{description} (default {fallback})",
            HelpName = "N",
            DefaultValueFactory = _ => fallback,
        };
}
