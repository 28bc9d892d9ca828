using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry stack …</c></summary>
internal static class StackCommands
{
    public static Command Create(SharedArguments parts) => new Command("stack", "Manage stacks").With(
        DeployCommand.CreateAsStackDeploy(parts),
        CreateLs(parts),
        TaskListCommands.CreateStackPs(parts),
        CreateServices(parts),
        ComposeConfigCommand.Create(parts),
        StackHistoryCommands.CreateHistory(parts),
        StackHistoryCommands.CreateDiff(parts),
        StackHistoryCommands.CreateRollback(parts),
        CreateRm(parts),
        CreateSwitch(parts, "stop", "Stop a stack's containers without removing the stack"),
        CreateSwitch(parts, "start", "Start a stopped stack"),
        CreateSwitch(parts, "redeploy", "Deploy a stack again, with the newest image that the registry has for each tag"));

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.List("List stacks").Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Of("stacks"), static () => new ListCommandDefinition<StackItem>(StackTableDefinition.Create(), ApiJsonContext.Default.ListResponseStackItem, ApiJsonContext.Default.WatchEventStackItem), ct));
    }

    private static Command CreateServices(SharedArguments parts)
    {
        var stack = parts.Stack();
        return new Command("services", "List the services of a stack").With(stack).Shows(parts, canWatch: true)
            .Does(parts, (session, ct) => session.ListAsync(
                ApiPathBuilder.Of("stacks", session.Get(stack), "services"),
                ServiceCommands.Listing,
                ct));
    }

    private static Command CreateRm(SharedArguments parts)
    {
        var stacks = SharedArguments.Several(parts.Stack("Stack names"));
        var volumes = new Option<bool>("--volumes") { Description = "Also remove the stack's volumes and their data" };
        var command = new Command("rm", "Remove one or more stacks and all their services, containers and networks, but not their volumes")
            .With(stacks, volumes, parts.Common.Yes).Changes(parts);
        command.Aliases.Add("remove");
        command.Aliases.Add("down");
        return command.Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(stacks), stack => RemoveAsync(session, stack, session.Get(volumes), ct), ct));
    }

    private static async Task<int> RemoveAsync(CommandContext session, string stack, bool withVolumes, CancellationToken ct)
    {
        var path = ApiPathBuilder.Of("stacks", stack);
        var withData = ApiPathBuilder.Flag(withVolumes);
        if (!session.IsDryRun && !session.Get(session.Common.Yes))
        {
            var preview = await session.Api.CallAsync(
                ApiRequest.Delete(ApiPathBuilder.With(path, ("volumes", withData), ("dryRun", "true"))), ApiJsonContext.Default.StackChangeResponse, ct);
            var question = withVolumes ? $"Remove stack {stack} and the data in its volumes?" : $"Remove stack {stack}?";
            if (!await ConfirmationPrompt.OfAsync(session, preview, question, ct))
                return ExitCode.Error;
        }

        return await new ChangeSubmitter(session).RunAsync(
            dryRun => ApiRequest.Delete(ApiPathBuilder.With(path, ("volumes", withData), ("dryRun", dryRun))), ct);
    }

    private static Command CreateSwitch(SharedArguments parts, string verb, string description)
    {
        var stacks = SharedArguments.Several(parts.Stack("Stack names"));
        return new Command(verb, description).With(stacks).Changes(parts)
            .Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(stacks), stack => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Post(ApiPathBuilder.With(ApiPathBuilder.Of("stacks", stack, verb), ("dryRun", dryRun))), ct), ct));
    }
}

internal static class StackTableDefinition
{
    public static TableDefinition<StackItem> Create() => new(
        ApiJsonContext.Default.StackItem,
        stack => stack.Name,
        stack => stack.Name,
        [
            new("NAME", (stack, _) => stack.Name),
            new("SERVICES", (stack, _) => $"{stack.Services}"),
            new("TASKS", (stack, _) => $"{stack.InService}/{stack.Wanted}"),
            new("STATE", (stack, _) => stack.State),
            new("REVISION", (stack, _) => $"{stack.Revision}"),
            new("UPDATED", (stack, cell) => AgeFormatter.Ago(cell.Now, stack.UpdatedAt)),
            new("BY", (stack, _) => stack.UpdatedBy, IsWide: true),
            new("DEPLOYMENT", (stack, cell) => cell.Id(stack.DeploymentId ?? "-"), IsWide: true),
        ],
        new Dictionary<string, FilterKeyDefinition<StackItem>>
        {
            ["name"] = new(stack => [stack.Name], FilterMatchMode.Part),
            ["state"] = new(stack => [stack.State]),
        });
}

/// <summary><c>gantry stack history</c>, <c>diff</c> and <c>rollback</c>: the earlier revisions of a stack.</summary>
internal static class StackHistoryCommands
{
    public static Command CreateHistory(SharedArguments parts)
    {
        var stack = parts.Stack();
        return new Command("history", "List the deployed revisions of a stack").With(stack).Shows(parts, canWatch: true)
            .Does(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Of("stacks", session.Get(stack), "revisions"), Listing, ct));
    }

    public static Command CreateDiff(SharedArguments parts)
    {
        var stack = parts.Stack();
        var from = new Argument<int?>("FROM") { Description = "Number of the older revision (default: the one before TO)", Arity = ArgumentArity.ZeroOrOne };
        var to = new Argument<int?>("TO") { Description = "Number of the newer revision (default: the current one)", Arity = ArgumentArity.ZeroOrOne };
        return new Command("diff", "Show what changed between two revisions of a stack").With(stack, from, to)
            .Does(parts, async (session, ct) =>
            {
                var path = ApiPathBuilder.With(ApiPathBuilder.Of("stacks", session.Get(stack), "diff"), ("from", Text(session.Get(from))), ("to", Text(session.Get(to))));
                var difference = await session.Api.GetAsync(path, ApiJsonContext.Default.StackRevisionDifference, ct);
                foreach (var change in difference.Changes)
                    session.Printer.Line(change);
                if (difference.Changes.Count == 0)
                    session.Printer.Note($"Revisions {difference.From} and {difference.To} of {difference.Stack} do not differ.");
                return ExitCode.Ok;
            });
    }

    public static Command CreateRollback(SharedArguments parts)
    {
        var stack = parts.Stack();
        var revision = new Argument<int?>("REVISION") { Description = "Number of the revision to roll back to (default: the last successfully deployed revision before the current one)", Arity = ArgumentArity.ZeroOrOne };
        var runJobs = new Option<bool>("--run-jobs") { Description = "Also run the pre_deploy commands, migrations and other one-time jobs of that revision" };
        return new Command("rollback", "Roll a stack back to an earlier revision, without canary steps or migrations").With(stack, revision, runJobs).Changes(parts)
            .Does(parts, (session, ct) => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Post(ApiPathBuilder.With(
                    ApiPathBuilder.Of("stacks", session.Get(stack), "rollback"),
                    ("revision", Text(session.Get(revision))),
                    ("runJobs", ApiPathBuilder.Flag(session.Get(runJobs))),
                    ("dryRun", dryRun))),
                ct));
    }

    private static string? Text(int? revision) => revision is { } number ? $"{number}" : null;

    private static ListCommandDefinition<StackRevisionItem> Listing() => new(
        new TableDefinition<StackRevisionItem>(
            ApiJsonContext.Default.StackRevisionItem,
            revision => $"{revision.Revision}",
            revision => $"{revision.Revision}",
            [
                new("REVISION", (revision, _) => revision.IsCurrent ? $"{revision.Revision} (current)" : $"{revision.Revision}"),
                new("DEPLOYED", (revision, cell) => AgeFormatter.Ago(cell.Now, revision.CreatedAt)),
                new("BY", (revision, _) => revision.CreatedBy),
                new("RESULT", (revision, _) => revision.State is { } state ? $"{state}".ToLowerInvariant() : ""),
                new("MESSAGE", (revision, cell) => cell.Cut(revision.Message ?? "", 60)),
                new("REASON", (revision, cell) => cell.Cut(revision.Reason ?? "", 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<StackRevisionItem>>
            {
                ["by"] = new(revision => [revision.CreatedBy]),
                ["result"] = new(revision => [$"{revision.State}"]),
            }),
        ApiJsonContext.Default.ListResponseStackRevisionItem,
        ApiJsonContext.Default.WatchEventStackRevisionItem);
}
