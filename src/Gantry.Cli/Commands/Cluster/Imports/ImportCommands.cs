using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Importing;

namespace Gantry.Cli.Commands.Cluster.Imports;

/// <summary><c>gantry import …</c></summary>
internal static class ImportCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("import", "Take over what Docker Swarm or Compose runs, with its data").With(
            Create(shared, ImportSource.Swarm, "STACK", "A manager of the Swarm"),
            Create(shared, ImportSource.Compose, "PROJECT", "The node that runs the projects")
        );

    private static Command Create(SharedArguments shared, ImportSource source, string noun, string nodeDescription)
    {
        var command = new Command(
            $"{source}".ToLowerInvariant(),
            $"Write compose files for what {source} runs, stop it there, and deploy it with the same volumes. With --dry-run, only write the files"
        );
        var stacks = command.Declare(
            new Argument<string[]>(noun)
            {
                Description = $"The {noun.ToLowerInvariant()}s to import (default: all)",
                Arity = ArgumentArity.ZeroOrMore,
            }
        );
        var node = command.Declare(shared.CreateNodeFilter(nodeDescription));
        var directory = command.AddText(
            "--dir",
            "DIR",
            "Write the compose files of each stack into a folder below this one (default ./imported)"
        );
        var undo = command.AddFlag("--undo", $"Hand imported stacks back to {source}, with their current data");
        node.Required = true;
        return command
            .With(shared.Common.Yes, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
            {
                var request = new ImportRequest(source, context.Get(node)!, context.Get(stacks));
                if (!context.Get(undo))
                    return ImportAsync(
                        context,
                        request,
                        Path.GetFullPath(context.Get(directory) ?? "imported", context.Environment.WorkingDirectory),
                        ct
                    );
                return context.IsGiven(directory)
                    ? throw CliException.CreateUsageError("--undo writes no files, so it has no --dir.")
                    : UndoAsync(context, request, ct);
            });
    }

    private static async Task<int> ImportAsync(
        CommandContext context,
        ImportRequest request,
        string folder,
        CancellationToken ct
    )
    {
        var plan = await context.Api.CallAsync(ImportApi.Start.Bind(request).AsDryRun(), ct);
        var stacks = plan.Groups.SelectMany(group => group.Stacks).ToList();
        ImportedFileWriter.Write(folder, stacks);
        foreach (var group in plan.Groups)
            Print(context.Printer, $"Import {string.Join(", ", group.Stacks.Select(stack => stack.Name))}:", group);
        context.Printer.WriteLine($"The compose files are in {folder}.");
        if (plan.Groups.SelectMany(group => group.Problems).ToList() is { Count: > 0 } problems)
            throw new CliException(ExitCode.Validation, "The import is not possible yet. Nothing was changed.")
            {
                Details = problems,
            };

        var names = string.Join(", ", stacks.Select(stack => stack.Name));
        return await ConfirmAndRunAsync(
            context,
            $"Import {names}? The services are down while they move.",
            () => context.Api.CallAsync(ImportApi.Start.Bind(request with { Fingerprint = plan.Fingerprint }), ct),
            $"Gantry runs {names}. To hand back: gantry import {$"{request.Source}".ToLowerInvariant()} --undo --node {request.Node} {string.Join(' ', stacks.Select(stack => stack.Name))}",
            ct
        );
    }

    private static async Task<int> UndoAsync(CommandContext context, ImportRequest request, CancellationToken ct)
    {
        foreach (var group in (await context.Api.CallAsync(ImportApi.Undo.Bind(request).AsDryRun(), ct)).Groups)
            Print(context.Printer, "Hand back:", group);
        return await ConfirmAndRunAsync(
            context,
            $"Hand back to {request.Source}? The services are down while they move.",
            () => context.Api.CallAsync(ImportApi.Undo.Bind(request), ct),
            $"{request.Source} runs the services again.",
            ct
        );
    }

    private static async Task<int> ConfirmAndRunAsync(
        CommandContext context,
        string question,
        Func<Task<ImportPlan>> send,
        string done,
        CancellationToken ct
    )
    {
        if (context.IsDryRun)
            return ExitCode.Ok;
        if (!context.Get(context.Common.Yes) && !await ConfirmationPrompt.ConfirmAsync(context.Printer, question, ct))
            return ExitCode.Error;

        await new OperationMonitor(context, (await send()).Batch!.Value).FollowAsync(ct);
        if (!context.Get(context.Common.Detach))
            context.Printer.WriteLine(done);
        return ExitCode.Ok;
    }

    private static void Print(Printer printer, string heading, ImportPlanGroup group)
    {
        printer.WriteLine(TerminalTextSanitizer.Sanitize(heading));
        foreach (var step in group.Steps)
            printer.WriteLine($"  {TerminalTextSanitizer.Sanitize(step)}");
        foreach (var warning in group.Warnings)
            printer.WriteWarningLine(TerminalTextSanitizer.Sanitize(warning));
    }
}
