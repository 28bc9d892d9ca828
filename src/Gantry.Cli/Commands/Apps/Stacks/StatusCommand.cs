using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry status</c></summary>
internal sealed class StatusCommand(CommandContext context)
{
    private Printer Printer => context.Printer;

    public static Command Create(SharedArguments shared)
    {
        var command = new Command("status", "Show services, URLs, the last release and backup, and problems");
        var stack = command.Declare(
            SharedArguments.ToOptional(
                shared.CreateStackArgument(),
                "Stack name (default: the project, or all stacks outside a project)"
            )
        );
        var all = command.AddFlag("--all", "Show all stacks, also in a project", "-a");
        return command
            .With(shared.Common.Project.Name, shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var target = context.Get(all)
                    ? null
                    : await new ProjectLocator(context, isChange: false).FindAsync(context.Get(stack), ct);
                context = target?.Context ?? context;
                var request = StackApi.GetStatus.WithQuery("stack", target?.Stack);
                var report = await context.Api.FindAsync(request, ct);
                var isImplied = target is { Project: not null } && context.Get(stack) is null;
                if (
                    report is null
                    && isImplied
                    && await context.Api.FindAsync(StackApi.Get.Bind(target!.Stack), ct) is null
                )
                    throw target.CreateNotDeployedError();

                // The second call fails with the server's own reason.
                report ??= await context.Api.CallAsync(request, ct);
                var view = new StatusCommand(context);
                context.PrintDocument(
                    format,
                    report,
                    target?.Stack ?? "",
                    static () => ApiJsonContext.Default.StatusReport,
                    target is null ? view.PrintAll : view.PrintOne
                );
                return ExitCode.Ok;
            });
    }

    private static string FormatVersion(ServiceStatus service) =>
        service.BuiltImage is { } id ? $"build {id["sha256:".Length..][..12]}" : service.Image;

    private void PrintOne(StatusReport report)
    {
        var stack = report.Stacks[0];
        Print($"Stack {stack.Stack} on {context.Target.GetDisplayName()}: {stack.DisplayState}");
        Printer.WriteLine();
        var table = new TextTable(["SERVICE", "STATE", "REPLICAS", "VERSION", "URL"]);
        foreach (var service in stack.Services)
        {
            var addresses = ServiceAddressFormatter.List(service, context.Api);
            table.Add([
                service.Name,
                service.DisplayState,
                $"{service.InService}/{service.Wanted}",
                FormatVersion(service),
                addresses.FirstOrDefault() ?? "",
            ]);
            foreach (var address in addresses.Skip(1))
                table.Add(["", "", "", "", address]);
        }

        Printer.WriteTable(table);
        Printer.WriteLine();
        if (stack.Requests is { RequestsPerSecond: > 0 } requests)
            Print($"Requests: {requests.FormatRate()}/s in the last minute, {requests.FormatErrors()} errors");
        if (stack.LastRelease is { } release)
            Print(
                $"Last release: revision {release.Revision} by {release.CreatedBy}, {FormatRelease(release)}{(release.Message is { } message ? $": {message}" : "")}"
            );
        Print(
            stack.Preview is { } preview
                ? $"Preview of {preview.Parent}, from branch {preview.Branch}. It has no backups."
                : $"Last backup: {FormatBackup(stack)}{FormatNextBackup(stack)}"
        );
        PrintNotSaved(stack.NotSaved ?? []);
        PrintPreviews([.. report.Stacks.Skip(1)]);
        PrintProblems(report);
    }

    private void PrintPreviews(List<StackStatus> previews)
    {
        if (previews is [])
            return;

        var table = new TextTable(["PREVIEW", "BRANCH", "STATE", "URL"]);
        foreach (var preview in previews)
            table.Add([preview.Stack, preview.Preview?.Branch ?? "", preview.DisplayState, FindUrl(preview)]);
        Printer.WriteLine();
        Printer.WriteTable(table);
    }

    private string FindUrl(StackStatus stack) =>
        stack
            .Services.OrderBy(service => service.Urls.Count == 0)
            .SelectMany(service => ServiceAddressFormatter.List(service, context.Api))
            .FirstOrDefault()
        ?? "";

    private void PrintAll(StatusReport report)
    {
        if (report.Stacks is [])
            Print(
                $"There are no stacks on {context.Target.GetDisplayName()}. To deploy one, run 'gantry up' in the folder of a compose file."
            );
        else
            PrintStacks(report.Stacks);
        PrintProblems(report);
    }

    private void PrintStacks(IReadOnlyList<StackStatus> stacks)
    {
        var table = new TextTable(["STACK", "STATE", "REPLICAS", "RELEASE", "BACKUP", "URL"])
        {
            OptionalColumns = ["REPLICAS"],
        };
        foreach (var stack in stacks)
        {
            table.Add([
                stack.Preview is null ? stack.Stack : $"  {stack.Stack}",
                stack.DisplayState,
                $"{stack.InService}/{stack.Wanted}",
                stack.LastRelease is { } release ? FormatRelease(release) : "",
                stack.Preview is null ? FormatBackup(stack) : "",
                FindUrl(stack),
            ]);
        }

        Printer.WriteTable(table);
        PrintNotSaved([.. stacks.SelectMany(stack => stack.NotSaved ?? []).Distinct()]);
    }

    private void PrintNotSaved(IReadOnlyList<string> names)
    {
        if (names.Count > 0)
            Print(
                $"Not backed up: {string.Join(", ", names)}. To change that, keep the data in a volume, and give its service an x-gantry.backup."
            );
    }

    private void PrintProblems(StatusReport report)
    {
        if (report.Risks.Count > 0)
            Printer.WriteLine();
        foreach (var risk in report.Risks)
            Print(risk.Format());
        if (report.Conditions is [])
            return;
        Printer.WriteLine();
        Printer.WriteLine("Problems:");
        foreach (var condition in report.Conditions)
        {
            Print($"{ConditionsCommand.FormatSubject(condition)}: {condition.Message}", indent: "  ");
            Print(condition.Fix, indent: "    ");
        }
    }

    private string FormatRelease(StackRevisionItem release)
    {
        var age = FormatAgo(release.CreatedAt);
        return release.State is null or DeploymentState.Succeeded ? age : $"{age}, {release.State.Value.Format()}";
    }

    private string FormatBackup(StackStatus stack) => stack.BackedUpAt is { } at ? FormatAgo(at) : "none";

    private static string FormatNextBackup(StackStatus stack) =>
        stack.NextBackupAt is { } at
            ? string.Create(CultureInfo.InvariantCulture, $", next at {at.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
            : "";

    private string FormatAgo(DateTimeOffset at) => AgeFormatter.FormatAgo(context.Time.GetUtcNow(), at);

    private void Print(string text, string indent = "")
    {
        foreach (
            var line in TextWrapper.Wrap(
                TerminalTextSanitizer.Sanitize(text),
                Math.Max(1, (Printer.Width ?? int.MaxValue) - indent.Length)
            )
        )
            Printer.WriteLine(indent + line);
    }
}
