using System.CommandLine;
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
        var stack = SharedArguments.ToOptional(shared.CreateStackArgument(), "Only show tasks of this stack");
        var service = shared.CreateServiceFilter("Only show tasks of this service");
        return new Command("top", "Show the resource usage of tasks")
            .With(stack, service)
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                PollingListPrinter.RunAsync(
                    context,
                    TaskUsageTableDefinition.Create(),
                    context.Get(context.Common.Watch) ? RefreshInterval : null,
                    stop =>
                        context.Api.CallAsync(
                            MonitorApi
                                .ListTaskUsage.WithQuery("stack", context.Get(stack))
                                .WithQuery("service", context.Get(service)),
                            stop
                        ),
                    usage => PrintMissing(context.Printer, usage),
                    ct
                )
            );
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
