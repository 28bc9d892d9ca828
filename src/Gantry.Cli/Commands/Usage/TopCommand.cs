using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Usage;

/// <summary><c>gantry top</c></summary>
internal static class TopCommand
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    public static Command Create(SharedArguments shared)
    {
        var command = new Command("top", "Show the resource usage of tasks");
        var subject = command.Declare(
            SharedArguments.ToOptional(
                shared.CreateNameArgument("SERVICE|STACK", "", CompletionSource.Stacks),
                "A service of the project, or a stack (default: the project, or all tasks outside a project)"
            )
        );
        var service = command.Declare(shared.CreateServiceFilter("Only show tasks of this service"));
        return command
            .With(shared.Common.Project.Name)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, async (context, ct) =>
            {
                var name = context.Get(subject);
                var request = MonitorApi
                    .ListTaskUsage.WithQuery("stack", name)
                    .WithQuery("service", context.Get(service));
                var locator = new ProjectLocator(context, isChange: false);
                if (
                    !context.IsGiven(service)
                    && await locator.FindOwnerAsync(name is null ? [] : [name], ct) is { } target
                )
                {
                    context = target.Context;
                    request = MonitorApi
                        .ListTaskUsage.WithQuery("stack", target.Stack)
                        .WithQuery("service", name is null ? null : target.GetFullName(name));
                }

                return await PollingListPrinter.RunAsync(
                    context,
                    TaskUsageTableDefinition.Create(),
                    context.Get(context.Common.Watch) ? RefreshInterval : null,
                    stop => context.Api.CallAsync(request, stop),
                    usage => PrintMissing(context.Printer, usage),
                    ct
                );
            });
    }

    /// <returns>The exit code.</returns>
    private static int PrintMissing(Printer printer, ListResponse<TaskResourceUsage> usage)
    {
        foreach (var part in usage.Missing ?? [])
            printer.WriteError(
                new CliException(
                    ExitCode.Error,
                    $"Cannot show the resource usage of the tasks on {part.Node}: {part.Reason}"
                )
            );
        return (usage.Missing, usage.Items) switch
        {
            (null or [], _) => ExitCode.Ok,
            (_, []) => ExitCode.Error,
            _ => ExitCode.Partial,
        };
    }
}
