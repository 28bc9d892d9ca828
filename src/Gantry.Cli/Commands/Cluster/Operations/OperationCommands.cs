using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Operations;

/// <summary><c>gantry operation …</c></summary>
internal static class OperationCommands
{
    private const int MaxMessageLength = 60;

    public static Command Create(SharedArguments shared) =>
        new Command("operation", "Follow, retry and cancel volume moves, backups and changes of nodes").With(
            SharedArguments
                .CreateListCommand("List the operations that are in progress, and the last 200 that have ended")
                .WithListOptions(shared, canWatch: true)
                .WithAction(shared, (context, ct) => context.ListAsync(OperationApi.List, DefineTable, ct)),
            CreateInspect(shared),
            CreateLogs(shared),
            CreateRetry(shared),
            CreateCancel(shared)
        );

    private static Argument<string> CreateArgument(SharedArguments shared) =>
        shared.CreateNameArgument("OPERATION", "ID of the operation", new CompletionSource(OperationApi.List, "id"));

    private static Command CreateInspect(SharedArguments shared)
    {
        var ids = SharedArguments.ToVariadic(CreateArgument(shared));
        return new Command("inspect", "Show details of one or more operations")
            .With(ids)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(OperationApi.Get, OperationApi.List, context.Get(ids), DefineTable, ct)
            );
    }

    private static Command CreateLogs(SharedArguments shared)
    {
        var command = new Command("logs", "Show the output of an operation");
        var id = command.Declare(CreateArgument(shared));
        var follow = command.AddFlag(
            "--follow",
            "Follow the operation until it ends. Exits with 1 unless it succeeds",
            "-f"
        );
        return command.WithAction(shared, async (context, ct) =>
        {
            var operation = await context.Api.CallAsync(OperationApi.Get.Bind(context.Get(id)), ct);
            if (context.Get(follow))
                await new OperationMonitor(context, operation.Batch) { Only = operation.Id }.FollowAsync(ct);
            foreach (
                var line in operation.Output.Append(operation.Message).OfType<string>().Where(_ => !context.Get(follow))
            )
                context.Printer.WriteLine(TerminalTextSanitizer.Sanitize(line));
            return ExitCode.Ok;
        });
    }

    private static Command CreateRetry(SharedArguments shared)
    {
        var id = CreateArgument(shared);
        return new Command(
            "retry",
            "Run a failed or cancelled operation again, with the others of its command that did not succeed"
        )
            .With(id, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var operation = await context.ChangeAsync(OperationApi.Retry.Bind(context.Get(id)), ct);
                if (context.IsDryRun)
                    context.Printer.WriteLine($"Would retry operation {operation.Id}.");
                else
                    await new OperationMonitor(context, operation.Batch)
                    {
                        Only = operation.IsRollback ? operation.Id : null,
                    }.FollowAsync(ct);
                return ExitCode.Ok;
            });
    }

    private static Command CreateCancel(SharedArguments shared)
    {
        var ids = SharedArguments.ToVariadic(CreateArgument(shared));
        return new Command(
            "cancel",
            "Stop one or more operations. What they have done stays, except that an import is handed back"
        )
            .With(ids, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(ids),
                    async id =>
                    {
                        var operation = await context.ChangeAsync(OperationApi.Cancel.Bind(id), ct);
                        context.Printer.WriteLine(
                            $"{(context.IsDryRun ? "Would cancel" : "Cancelled")} operation {operation.Id}."
                        );
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }

    private static TableDefinition<NodeOperationItem> DefineTable() =>
        new(
            ApiJsonContext.Default.NodeOperationItem,
            operation => $"{operation.Id}",
            operation => $"{operation.Id}",
            [
                new("ID", (operation, _) => $"{operation.Id}"),
                new("TYPE", (operation, _) => $"{operation.Type}"),
                new("SUBJECT", (operation, _) => operation.Subject),
                new("NODE", (operation, _) => operation.Node ?? ""),
                new("STATE", (operation, _) => $"{operation.State}"),
                new("QUEUED", (operation, cell) => AgeFormatter.FormatAgo(cell.Now, operation.QueuedAt)),
                new("BY", (operation, _) => operation.CreatedBy ?? "", IsWide: true),
                new("MESSAGE", (operation, cell) => cell.Truncate(operation.Message ?? "", MaxMessageLength)),
            ],
            new Dictionary<string, FilterKeyDefinition<NodeOperationItem>>
            {
                ["node"] = new(operation => [operation.Node ?? ""]),
                ["state"] = new(operation => [$"{operation.State}".ToLowerInvariant()]),
                ["subject"] = new(operation => [operation.Subject]),
            }
        )
        {
            Order = (one, other) => one.Id.CompareTo(other.Id),
        };
}
