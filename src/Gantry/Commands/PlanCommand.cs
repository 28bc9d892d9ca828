using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry plan</c>: shows what a deploy would do, computed by the same code.</summary>
internal static class PlanCommand
{
    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Stack name (default: `name:` in the compose file, or the directory name)");
        var files = new StackFileOptions();
        var prune = new Option<bool>("--prune")
        {
            Description = "Include the removal of services that are no longer in the compose file (default). Use --prune=false to plan without it",
            DefaultValueFactory = _ => true,
        };
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var resolve = ResolveImageOption.Create();
        var detailed = new Option<bool>("--detailed-exitcode") { Description = "Exit with code 3 if the deploy would change anything" };
        var command = new Command("plan", "Show which services and tasks a deploy would create, replace, update in place or remove, and on which nodes");
        files.AddTo(command).With(stack, prune, strict, resolve, detailed, parts.Common.Output, parts.Common.Format, parts.Common.Quiet);
        return command.Does(parts, (session, ct) => RunAsync(
            session,
            new DeployRequestBuilder(session, files, session.Get(stack), session.Get(prune), session.Get(strict), ResolveImageOption.Of(session.Get(resolve))),
            session.Get(detailed),
            ct));
    }

    public static async Task<int> RunAsync(CommandContext session, DeployRequestBuilder intent, bool detailedExitCode, CancellationToken ct)
    {
        var (stack, request) = await intent.GatherAsync(isDryRun: true, ct);
        var answer = await session.Api.CallAsync(
            ApiRequest.Put(ApiPathBuilder.With(ApiPathBuilder.Of("stacks", stack), ("dryRun", "true")), request, ApiJsonContext.Default.DeployRequest),
            ApiJsonContext.Default.StackChangeResponse,
            ct);
        StackChangePlanFormatter.PrintAs(session, intent.WithUnsentImages(answer));
        return detailedExitCode && !answer.Plan.IsEmpty ? ExitCode.PlanHasChanges : ExitCode.Ok;
    }
}

/// <summary><c>gantry rebalance</c></summary>
internal static class RebalanceCommand
{
    public static Command Create(SharedArguments parts)
    {
        var moves = Number("--moves", "Maximum number of tasks to move at a time, including those already moving", RebalanceRequest.DefaultMoves);
        var perService = Number("--per-service", "Maximum number of tasks to move per service", RebalanceRequest.DefaultPerService);
        return new Command("rebalance", "Distribute running tasks more evenly over the nodes by moving a few of them. Tasks with data on their node are not moved")
            .With(moves, perService, parts.Common.DryRun).Shows(parts)
            .Does(parts, async (session, ct) =>
            {
                var view = session.View(TaskMoveTableDefinition.Create());
                var request = new RebalanceRequest(session.Get(moves), session.Get(perService));
                var list = await session.Api.CallAsync(
                    ApiRequest.Post(session.ChangePath("rebalance"), request, ApiJsonContext.Default.RebalanceRequest), ApiJsonContext.Default.ListResponseRebalanceMove, ct);
                if (list.Items.Count == 0 && session.Form() is OutputFormat.Table)
                    session.Printer.Line("The cluster is already balanced: no tasks need to be moved.");
                else
                    view.Print(list);
                return ExitCode.Ok;
            });
    }

    private static Option<int> Number(string name, string description, int fallback) =>
        new(name) { Description = $"{description} (default {fallback})", HelpName = "N", DefaultValueFactory = _ => fallback };
}

internal static class TaskMoveTableDefinition
{
    public static TableDefinition<RebalanceMove> Create() => new(
        ApiJsonContext.Default.RebalanceMove,
        move => move.Id.ToString(),
        move => move.Task,
        [
            new("TASK", (move, _) => move.Task),
            new("FROM", (move, _) => move.From),
            new("TO", (move, _) => move.To),
            new("WHY", (move, cell) => cell.Cut(move.Why, 80)),
        ],
        new Dictionary<string, FilterKeyDefinition<RebalanceMove>>
        {
            ["task"] = new(move => [move.Task]),
            ["node"] = new(move => [move.From, move.To]),
        });
}
