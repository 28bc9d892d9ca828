using System.CommandLine;
using System.Text;
using System.Text.Json;
using Gantry.Cli.Commands.Observe.Events;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Access.Audit;

/// <summary><c>gantry audit …</c></summary>
internal static class AuditCommands
{
    private const string Off = "off";

    public static Command Create(SharedArguments shared) =>
        new Command("audit", "Show who changed or was refused what").With(
            CreateLs(shared),
            EventLogIntegrityCommand.Create(shared),
            CreateExport(shared),
            CreateForward(shared)
        );

    private static Command CreateLs(SharedArguments shared)
    {
        var filters = new AuditFilterOptions(shared);
        var limit = new Option<int?>("--limit", "-n")
        {
            Description = "Only show the newest events, up to this number (default 100)",
            HelpName = "N",
        };
        return filters
            .AddTo(SharedArguments.CreateListCommand("List the newest events of the audit log"))
            .With(limit, shared.Common.Output, shared.Common.Format, shared.Common.Quiet)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(filters.Apply(context, AuditApi.List, context.Get(limit)), DefineTable, ct)
            );
    }

    private static Command CreateExport(SharedArguments shared)
    {
        var filters = new AuditFilterOptions(shared);
        return filters
            .AddTo(new Command("export", "Print the whole audit log, with one JSON object per line"))
            .WithAction(shared, async (context, ct) =>
            {
                var request = filters.Apply(context, AuditApi.Export, limit: null);
                await foreach (
                    var item in context.Api.ReadLinesAsync(
                        request,
                        line => JsonSerializer.Deserialize(line, ApiJsonContext.Default.EventItem)!,
                        ct
                    )
                )
                    context.Printer.WriteLine(
                        JsonFormatter.Format(item, ApiJsonContext.Default.EventItem, isIndented: false)
                    );
                return ExitCode.Ok;
            });
    }

    private static Command CreateForward(SharedArguments shared)
    {
        var command = new Command("forward", "Send new events of the audit log to a syslog server");
        var address = command.Declare(
            new Argument<string?>("ADDRESS")
            {
                Description =
                    $"udp://, tcp:// or tls://HOST[:PORT], or '{Off}'. Without it, the current setting is shown",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        var ca = command.AddText(
            "--ca",
            "FILE",
            "PEM file with the CA of the server's certificate (default: the CAs that the manager trusts)"
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                if (context.Get(address) is null && (context.IsGiven(ca) || context.IsDryRun))
                    throw CliException.CreateUsageError("--ca and --dry-run need an ADDRESS.");
                var pem = context.Get(ca) is { } file
                    ? Encoding.UTF8.GetString(await InputFile.ReadAsync(context, file, ct))
                    : null;
                var request = context.Get(address) is { } text
                    ? AuditApi
                        .SetForwarding.Bind(new AuditForwardingRequest(text == Off ? null : text, pem))
                        .AsDryRun(context.IsDryRun)
                    : AuditApi.GetForwarding.AsDryRun(context.IsDryRun);
                return Print(context, await context.Api.CallAsync(request, ct));
            });
    }

    private static int Print(CommandContext context, AuditForwardingItem forwarding)
    {
        if (forwarding.Problem is { } problem)
            throw new CliException(
                ExitCode.Error,
                $"The audit log cannot be forwarded to {forwarding.Address}: {problem}",
                "Check the server and its address. The events are kept, and sent when it responds."
            );
        context.Printer.WriteLine(
            $"The audit log {(context.IsDryRun ? "would be" : "is")} {(forwarding.Address is { } to ? $"forwarded to {to}" : "kept only in the cluster")}."
        );
        return ExitCode.Ok;
    }

    private static TableDefinition<EventItem> DefineTable() =>
        new(
            ApiJsonContext.Default.EventItem,
            item => item.Revision,
            item => item.Event.Type,
            [
                new("TIME", (item, _) => EventTableDefinition.FormatTime(item.Event.At)),
                new("USER", (item, _) => item.Event.Actor ?? ""),
                new("FROM", (item, _) => item.Event.Address ?? ""),
                new("TYPE", (item, _) => item.Event.Type),
                new("MESSAGE", (item, _) => item.Event.Message),
            ],
            new Dictionary<string, FilterKeyDefinition<EventItem>>()
        );
}
