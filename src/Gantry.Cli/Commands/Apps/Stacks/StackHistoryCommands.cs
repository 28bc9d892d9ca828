using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry stack history</c>, <c>diff</c> and <c>rollback</c>: the earlier revisions of a stack.</summary>
internal static class StackHistoryCommands
{
    public static Command CreateHistory(SharedArguments shared)
    {
        var stack = shared.CreateStackArgument();
        return new Command("history", "List the deployed revisions of a stack")
            .With(stack)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(StackApi.ListRevisions.Bind(context.Get(stack)), DefineTable, ct)
            );
    }

    public static Command CreateProjectHistory(SharedArguments shared) =>
        new Command("history", "List the deployed revisions")
            .With(shared.Common.Project.Name)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await new ProjectLocator(context, isChange: false).GetAsync("stack history STACK", ct);
                return await target.Context.ListAsync(StackApi.ListRevisions.Bind(target.Stack), DefineTable, ct);
            });

    public static Command CreateDiff(SharedArguments shared)
    {
        var command = new Command("diff", "Show what changed between two revisions of a stack");
        var stack = command.Declare(shared.CreateStackArgument());
        var from = command.Declare(
            new Argument<int?>("FROM")
            {
                Description = "Number of the older revision (default: the one before TO)",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        var to = command.Declare(
            new Argument<int?>("TO")
            {
                Description = "Number of the newer revision (default: the current one)",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        return command.WithAction(shared, async (context, ct) =>
        {
            var request = StackApi
                .Diff.Bind(context.Get(stack))
                .WithQuery("from", context.Get(from))
                .WithQuery("to", context.Get(to));
            var difference = await context.Api.CallAsync(request, ct);
            foreach (var change in difference.Changes)
                context.Printer.WriteLine(change);
            if (difference.Changes.Count == 0)
                context.Printer.WriteNote(
                    $"Revisions {difference.From} and {difference.To} of {difference.Stack} do not differ."
                );
            return ExitCode.Ok;
        });
    }

    public static Command CreateRollback(SharedArguments shared)
    {
        var stack = shared.CreateStackArgument();
        var command = new Command(
            "rollback",
            "Roll a stack back to an earlier revision, without canary steps or migrations"
        );
        return AddRollback(shared, command.With(stack), (context, _) => Task.FromResult(context.Get(stack)));
    }

    public static Command CreateProjectRollback(SharedArguments shared) =>
        AddRollback(
            shared,
            new Command("rollback", "Return to an earlier revision").With(shared.Common.Project.Name),
            async (context, ct) => (await ProjectCommands.BeginAsync(context, "stack rollback STACK", ct)).Stack
        );

    private static Command AddRollback(
        SharedArguments shared,
        Command command,
        Func<CommandContext, CancellationToken, Task<string>> findStack
    )
    {
        var revision = new Argument<int?>("REVISION")
        {
            Description =
                "Number of the revision to roll back to (default: the last successfully deployed revision before the current one)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var runJobs = new Option<bool>("--run-jobs")
        {
            Description = "Also run the pre_deploy commands, migrations and other one-time jobs of that revision",
        };
        return command
            .With(revision, runJobs, shared.Common.Yes)
            .With(shared.Common.Accept)
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var rollback = StackApi
                    .RollBack.Bind(await findStack(context, ct))
                    .WithQuery("revision", context.Get(revision))
                    .WithQuery("runJobs", context.Get(runJobs));
                return await ConfirmAsync(context, rollback, ct)
                    ? await new ChangeSubmitter(context).RunAsync(rollback, ct)
                    : ExitCode.Error;
            });
    }

    // A script that rolls back is in a hurry, so only a danger stops it.
    private static async Task<bool> ConfirmAsync(
        CommandContext context,
        ApiRequest<StackChangeResponse> rollback,
        CancellationToken ct
    )
    {
        if (!context.IsInteractive || context.IsDryRun || context.Get(context.Common.Yes))
            return true;
        var preview = await context.Api.CallAsync(context.WithAnswers(rollback).AsDryRun(), ct);
        return await DeployCommand.ConfirmAsync(context, preview, knownWarnings: null, ct);
    }

    private static TableDefinition<StackRevisionItem> DefineTable() =>
        new(
            ApiJsonContext.Default.StackRevisionItem,
            revision => $"{revision.Revision}",
            revision => $"{revision.Revision}",
            [
                new("REVISION", (revision, _) =>
                    revision.IsCurrent ? $"{revision.Revision} (current)" : $"{revision.Revision}"
                ),
                new("DEPLOYED", (revision, cell) => AgeFormatter.FormatAgo(cell.Now, revision.CreatedAt)),
                new("BY", (revision, _) => revision.CreatedBy),
                new("RESULT", (revision, _) => revision.State is { } state ? $"{state}".ToLowerInvariant() : ""),
                new("MESSAGE", (revision, cell) => cell.Truncate(revision.Message ?? "", 60)),
                new("REASON", (revision, cell) => cell.Truncate(revision.Reason ?? "", 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<StackRevisionItem>>
            {
                ["by"] = new(revision => [revision.CreatedBy]),
                ["result"] = new(revision => [$"{revision.State}"]),
            }
        );
}
