using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster;

/// <summary><c>gantry rebalance</c></summary>
internal static class RebalanceCommand
{
    public static Command Create(SharedArguments parts)
    {
        var moves = CreateNumberOption("--moves", "Maximum number of tasks to move at a time, including those already moving", RebalanceRequest.DefaultMoves);
        var perService = CreateNumberOption("--per-service", "Maximum number of tasks to move per service", RebalanceRequest.DefaultPerService);
        return new Command("rebalance", "Distribute running tasks more evenly over the nodes by moving a few of them. Tasks with data on their node are not moved")
            .With(moves, perService, parts.Common.DryRun).WithListOptions(parts)
            .WithAction(parts, async (session, ct) =>
            {
                var view = session.CreateListPrinter(TaskMoveTableDefinition.Create());
                var request = new RebalanceRequest(session.Get(moves), session.Get(perService));
                var list = await session.Api.CallAsync(
                    ApiRequest.Post(session.BuildChangePath("rebalance"), request, ApiJsonContext.Default.RebalanceRequest), ApiJsonContext.Default.ListResponseRebalanceMove, ct);
                if (list.Items.Count == 0 && session.GetOutputFormat() is OutputFormat.Table)
                    session.Printer.WriteLine("The cluster is already balanced: no tasks need to be moved.");
                else
                    view.Print(list);
                return ExitCode.Ok;
            });
    }

    private static Option<int> CreateNumberOption(string name, string description, int fallback) =>
        new(name) { Description = $"{description} (default {fallback})", HelpName = "N", DefaultValueFactory = _ => fallback };
}
