using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Delivery.Sources;

/// <summary><c>gantry source …</c></summary>
internal static class SourceCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("source", "Manage the git repositories that stacks follow. To add one, use deploy --git").With(
            SharedArguments
                .CreateListCommand("List the repositories, with their last commit, poll and problem")
                .WithListOptions(shared, canWatch: true)
                .WithAction(shared, (context, ct) => context.ListAsync(SourceApi.List, DefineTable, ct)),
            CreateInspect(shared),
            CreateSync(shared),
            SourceUpdateCommand.Create(shared, CreateStackArgument(shared)),
            CreateChange(shared, "pause", SourceApi.Pause, "Stop deploying new commits", "pause the deploys of"),
            CreateChange(shared, "resume", SourceApi.Resume, "Deploy new commits again", "resume the deploys of"),
            CreateChange(
                shared,
                "rm",
                SourceApi.Remove,
                "Stop following a repository, and delete its credentials. The stack keeps running",
                "remove the source of"
            )
        );

    private static Command CreateInspect(SharedArguments shared)
    {
        var stacks = SharedArguments.ToVariadic(CreateStackArgument(shared));
        return new Command("inspect", "Show the settings, the problem and the warnings of the source of a stack")
            .With(stacks)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(SourceApi.Get, SourceApi.List, context.Get(stacks), DefineTable, ct)
            );
    }

    private static Command CreateSync(SharedArguments shared)
    {
        var command = new Command("sync", "Deploy the newest commit now, even if it was refused or rolled back before");
        var stack = command.Declare(CreateStackArgument(shared));
        var rebuild = command.AddFlag("--rebuild", "Build its images again, without the cache");
        return command
            .With([shared.Common.Accept, .. shared.Common.FileAnswers])
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                new ChangeSubmitter(context) { Fetches = true }.RunAsync(
                    SourceApi.Sync.Bind(context.Get(stack)).WithQuery("rebuild", context.Get(rebuild)),
                    ct
                )
            );
    }

    private static Command CreateChange(
        SharedArguments shared,
        string name,
        ApiRoute<SourceItem> route,
        string description,
        string action
    )
    {
        var stacks = SharedArguments.ToVariadic(CreateStackArgument(shared));
        return new Command(name, description)
            .With(stacks, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    route,
                    context.Get(stacks),
                    stack => $"Would {action} {stack}.",
                    ct
                )
            );
    }

    private static Argument<string> CreateStackArgument(SharedArguments shared) =>
        shared.CreateNameArgument("STACK", "Stack name", new CompletionSource(SourceApi.List, "stack"));

    private static TableDefinition<SourceItem> DefineTable() =>
        new(
            ApiJsonContext.Default.SourceItem,
            source => source.Stack,
            source => source.Stack,
            [
                new("STACK", (source, _) => source.Stack),
                new("REPOSITORY", (source, _) => source.Settings.Url),
                new("REF", (source, _) => source.Settings.Ref ?? "HEAD"),
                new("COMMIT", (source, _) => $"{source.Commit}"),
                new("STATE", (source, _) => source.State),
                new("FETCHED", (source, cell) =>
                    source.FetchedAt is { } at ? AgeFormatter.FormatAgo(cell.Now, at) : ""
                ),
                new("PROBLEM", (source, cell) =>
                    cell.Truncate(
                        source.Problem?.Split('\n')[0]
                            ?? source.StatusProblem
                            ?? source.PreviewProblem?.Split('\n')[0]
                            ?? "",
                        80
                    )
                ),
                new("SUBJECT", (source, cell) => cell.Truncate(source.Commit?.Subject ?? "", 60), IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<SourceItem>>
            {
                ["stack"] = new(source => [source.Stack]),
                ["state"] = new(source => [source.State]),
            }
        );
}
