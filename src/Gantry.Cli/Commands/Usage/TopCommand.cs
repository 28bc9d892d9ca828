using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Usage;

/// <summary><c>gantry top</c></summary>
internal static class TopCommand
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.ToOptional(parts.CreateStackArgument(), "Only show tasks of this stack");
        var service = parts.CreateServiceFilter("Only show tasks of this service");
        return new Command("top", "Show the resource usage of tasks").With(stack, service).WithListOptions(parts, canWatch: true)
            .WithAction(parts, (session, ct) => PollingListPrinter.RunAsync(
                session,
                TaskUsageTableDefinition.Create(),
                session.Get(session.Common.Watch) ? RefreshInterval : null,
                stop => session.Api.GetAsync(
                    ApiPathBuilder.With(ApiPathBuilder.Build("usage", "tasks"), ("stack", session.Get(stack)), ("service", session.Get(service))), ApiJsonContext.Default.ListResponseTaskResourceUsage, stop),
                usage => PrintMissing(session.Printer, usage),
                ct));
    }

    /// <returns>The exit code.</returns>
    private static int PrintMissing(Printer printer, ListResponse<TaskResourceUsage> usage)
    {
        foreach (var part in usage.Missing ?? [])
            printer.WriteError(new CliException(ExitCode.Error, $"Cannot show the resource usage of the tasks on {part.Node}: {part.Reason}"));
        return (usage.Missing, usage.Items) switch
        {
            (null or [], _) => ExitCode.Ok,
            (_, []) => ExitCode.Error,
            _ => ExitCode.Partial,
        };
    }
}
