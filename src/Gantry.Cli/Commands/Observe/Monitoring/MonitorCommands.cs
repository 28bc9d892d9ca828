using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Projects;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Observe.Monitoring;

/// <summary><c>gantry monitor …</c></summary>
internal static class MonitorCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("monitor", "Run Prometheus, Alertmanager, Grafana and Loki for the cluster").With(
            CreateInit(shared),
            CreateStatus(shared),
            CreateStop(shared)
        );

    private static Command CreateInit(SharedArguments shared)
    {
        var command = new Command(
            "init",
            "Write the files of the monitor stack, and deploy it. With --dry-run, print its compose file"
        );
        var directory = command.AddText(
            "--dir",
            "DIR",
            "Directory for the files of the stack. Existing files are kept (default ./monitor)"
        );
        var registry = command.AddText(
            "--registry",
            "PREFIX",
            "Pull all images from this mirror, for example registry.example.com/mirror"
        );
        var reset = command.AddFlag(
            "--reset",
            "Deploy although files are missing, or the stack was last deployed from other files"
        );
        return command
            .With(
                shared.Common.Yes,
                shared.Common.Detach,
                shared.Common.DryRun,
                shared.Common.Timeout.Option,
                shared.Common.Progress,
                shared.Common.Accept,
                shared.Common.Verbose
            )
            .WithAction(shared, (context, ct) =>
            {
                var path = Path.GetFullPath(
                    context.Get(directory) ?? MonitorStatus.Stack,
                    context.Environment.WorkingDirectory
                );
                var files = new MonitorFiles(path, context.Get(registry));
                if (!context.IsDryRun)
                    return InitAsync(context, files, context.Get(reset), ct);
                context.Printer.WriteLine(files.ReadComposeFile().TrimEnd());
                return Task.FromResult(ExitCode.Ok);
            });
    }

    private static async Task<int> InitAsync(
        CommandContext context,
        MonitorFiles files,
        bool reset,
        CancellationToken ct
    )
    {
        new ChangeSubmitter(context).CheckOptions();
        var status = await GetStatusAsync(context, ct);
        if (!reset && await FindRevisionAsync(context, ct) is { } deployed && files.FindGap(deployed) is { } gap)
            throw new CliException(
                ExitCode.Conflict,
                $"This could undo changes to the stack {MonitorStatus.Stack}, because {gap}.",
                "Name the directory of its current files with --dir. To deploy these anyway, with defaults for those that are missing, pass --reset."
            );
        await new MonitorCredentials(context).EnsureAsync(status.CaCertificate, ct);
        var (written, kept) = files.Write(status.Managers);
        context.Printer.WriteLine($"The files are in {files.Folder}: {written} written, {kept} kept.");

        var builder = new DeployRequestBuilder(
            context,
            new StackFileOptions(context.Common.Project),
            MonitorStatus.Stack,
            prune: true,
            strict: false
        )
        {
            Files = new ComposeFileOptions(
                [Path.Combine(files.Folder, "compose.yaml")],
                [],
                [],
                MonitorStatus.Stack,
                files.Folder,
                AllowsOutside: false
            ),
        };
        var (stack, request) = await builder.GatherAsync(isDryRun: false, ct);
        var before = await FindRevisionAsync(context, ct);
        try
        {
            var code = await DeployCommand.SubmitAsync(context, stack, request, builder.ReadChunk, ct);
            if (code == ExitCode.Ok)
                context.Printer.WriteHint(
                    "Grafana is at http://127.0.0.1:3000 on each node. In a minute, check the stack with: gantry monitor status"
                );
            return code;
        }
        finally
        {
            // A deploy that fails has a revision too, and its correction must not be refused.
            if (await FindRevisionAsync(context, CancellationToken.None) is { } after && (after != before || reset))
                files.RecordDeploy(after);
        }
    }

    private static async Task<int?> FindRevisionAsync(CommandContext context, CancellationToken ct)
    {
        var stacks = await context.Api.CallAsync(StackApi.List, ct);
        return stacks.Items.FirstOrDefault(stack => stack.Name == MonitorStatus.Stack)?.Revision;
    }

    private static Command CreateStatus(SharedArguments shared) =>
        new Command("status", "Check that each part of the monitor stack works. Exits with 1 if one does not")
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var status = await GetStatusAsync(context, ct);
                if (status.Parts.Count == 0)
                    throw new CliException(
                        ExitCode.NotFound,
                        "The monitor stack is not deployed.",
                        "Deploy it with: gantry monitor init"
                    );
                context.PrintDocument(
                    format,
                    status,
                    MonitorStatus.Stack,
                    static () => ApiJsonContext.Default.MonitorStatus,
                    _ => PrintTable(context, status)
                );
                return status.Parts.All(part => part.IsWorking) ? ExitCode.Ok : ExitCode.Error;
            });

    private static Command CreateStop(SharedArguments shared) =>
        new Command("stop", "Stop the monitor stack. Its data and configuration are kept")
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                new ChangeSubmitter(context).RunAsync(StackApi.Stop.Bind(MonitorStatus.Stack), ct)
            );

    private static Task<MonitorStatus> GetStatusAsync(CommandContext context, CancellationToken ct) =>
        context.Api.CallAsync(MonitorApi.GetStatus, ct);

    private static void PrintTable(CommandContext context, MonitorStatus status)
    {
        var table = new TextTable(["PART", "STATE", "DETAIL"]);
        foreach (var part in status.Parts)
            table.Add([part.Name, part.IsWorking ? "working" : "not working", part.Detail]);
        context.Printer.WriteTable(table);
    }
}
