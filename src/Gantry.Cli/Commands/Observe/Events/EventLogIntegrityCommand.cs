using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Observe.Events;

/// <summary><c>gantry audit verify</c>: exits with 1 if somebody changed, removed or added events.</summary>
internal static class EventLogIntegrityCommand
{
    public static Command Create(SharedArguments shared) =>
        new Command(
            "verify",
            "Check that nobody has tampered with the events in the server's database. Exits with 1 if somebody has"
        )
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var found = await context.Api.CallAsync(AuditApi.Verify, ct);
                context.PrintDocument(
                    format,
                    found,
                    "audit",
                    static () => ApiJsonContext.Default.EventIntegrityReport,
                    f => Print(context, f)
                );
                return found.Problems.Count == 0 ? ExitCode.Ok : ExitCode.Error;
            });

    private static void Print(CommandContext context, EventIntegrityReport found)
    {
        if (found.Problems.Count > 0)
        {
            throw new CliException(
                ExitCode.Error,
                "Some events in the database were changed, removed or added.",
                "Check the logs of the server machine to find out who had access to the data directory."
            )
            {
                Details = [.. found.Problems.Select(Describe)],
            };
        }

        context.Printer.WriteLine(
            found switch
            {
                { Events: 1, From: { } only } =>
                    $"The only event ({EventTableDefinition.FormatTime(only)}) is unchanged.",
                { From: { } from, Until: { } until } =>
                    $"All {found.Events} events from {EventTableDefinition.FormatTime(from)} to {EventTableDefinition.FormatTime(until)} are unchanged.",
                _ => "There are no events to verify yet. New events can be verified after a few seconds.",
            }
        );
    }

    private static string Describe(EventLogTampering problem) =>
        problem.Kind switch
        {
            EventLogTamperingKind.Missing => $"missing: one or more events{DescribeLocation(problem)}",
            EventLogTamperingKind.Changed => $"changed: {Describe(problem.Stored)}{DescribeLocation(problem)}",
            EventLogTamperingKind.Added => $"added: {Describe(problem.Stored)}{DescribeLocation(problem)}",
            EventLogTamperingKind.Unproven =>
                $"unverified: events{DescribeLocation(problem)}; their signature was changed, or created with another key",
            EventLogTamperingKind.Unrecognized or _ => $"wrong: events{DescribeLocation(problem)}",
        };

    private static string DescribeLocation(EventLogTampering problem) =>
        problem switch
        {
            { After: { } after, Before: { } before } => $" between {Describe(after)} and {Describe(before)}",
            { After: { } after } => $" after {Describe(after)}",
            { Before: { } before } => $" before {Describe(before)}",
            _ => "",
        };

    private static string Describe(EventItem? item) =>
        item is null
            ? "an event"
            : TerminalTextSanitizer.Sanitize(
                $"{EventTableDefinition.FormatTime(item.Event.At)} {item.Event.Type} ({item.Event.Message.TrimEnd('.')})"
            );
}
