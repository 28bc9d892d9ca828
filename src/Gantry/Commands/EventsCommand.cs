using System.CommandLine;
using System.Text.Json;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry events</c>, also <c>gantry event</c></summary>
internal static class EventsCommand
{
    private const string TypeFilter = "type=";

    // The server's default.
    private const int DefaultLimit = 100;
    private const string MostAtOnce = "10000";

    public static Command Create(SharedArguments parts)
    {
        var since = new Option<string?>("--since") { Description = "Only show events since this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago", HelpName = "TIME" };
        var until = new Option<string?>("--until") { Description = "Only show events before this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago", HelpName = "TIME" };
        var stack = parts.OfStack("Only show events of this stack");
        var limit = new Option<int?>("--limit", "-n") { Description = "Only show the newest events, up to this number (default 100)", HelpName = "N" };
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep running and show new events" };
        return new Command("events", "Show cluster events") { Aliases = { "event" } }.With(since, until, stack, limit, follow, EventLogIntegrityCommand.Create(parts)).Shows(parts, canWatch: true, filter: parts.Common.LongFilter)
            .Does(parts, (session, ct) =>
            {
                var now = session.Time.GetUtcNow();
                var path = ApiPathBuilder.With(
                    ApiPathBuilder.Of("events"),
                    ("since", TimeOptionParser.PointInTime("--since", session.Get(since), now)),
                    ("until", TimeOptionParser.PointInTime("--until", session.Get(until), now)),
                    ("stack", session.Get(stack)),
                    ("type", TypesIn(session)),
                    ("limit", LimitFor(session, session.Get(limit))));
                return session.Get(follow) || session.Get(session.Common.Watch)
                    ? FollowAsync(session, path, session.Get(limit), ct)
                    : ListAsync(session, path, session.Get(limit), ct);
            });
    }

    private static async Task<int> ListAsync(CommandContext session, string path, int? limit, CancellationToken ct)
    {
        if (session.Filters.Count == 0)
            return await session.ListAsync(path, static () => new ListCommandDefinition<EventItem>(EventTableDefinition.Create(), ApiJsonContext.Default.ListResponseEventItem), ct);

        var names = NamesFor(session);
        var view = session.View(EventTableDefinition.Create(names));
        var all = await session.Api.GetAsync(path, ApiJsonContext.Default.ListResponseEventItem, ct);
        if (names is not null)
            await names.LearnAsync(all.Items, ct);
        view.Print(Newest(view, all, limit));
        return ExitCode.Ok;
    }

    /// <summary>Joins the types with commas. The server matches them as prefixes.</summary>
    private static string? TypesIn(CommandContext session)
    {
        var types = session.Filters.Where(f => f.StartsWith(TypeFilter, StringComparison.Ordinal)).Select(f => f[TypeFilter.Length..]).ToList();
        return types.Count == 0 || types.Contains("") ? null : string.Join(',', types);
    }

    // The server cannot filter by other keys: request the maximum number of events, filter them here, and then apply the limit.
    private static string? LimitFor(CommandContext session, int? limit) =>
        session.Filters.Any(f => !f.StartsWith(TypeFilter, StringComparison.Ordinal)) ? MostAtOnce : limit?.ToString();

    /// <returns>Null if no filter needs names, because fetching them takes two more calls.</returns>
    private static EventObjectNameResolver? NamesFor(CommandContext session) =>
        session.Filters.Any(f => f.StartsWith("node=", StringComparison.Ordinal) || f.StartsWith("task=", StringComparison.Ordinal))
            ? new EventObjectNameResolver(session.Api)
            : null;

    private static ListResponse<EventItem> Newest(ListPrinter<EventItem> view, ListResponse<EventItem> list, int? limit) =>
        list with { Items = [.. list.Items.Where(view.Shows).TakeLast(limit ?? DefaultLimit)] };

    // Events are only ever added, so print one row each, on a terminal too.
    private static async Task<int> FollowAsync(CommandContext session, string path, int? limit, CancellationToken ct)
    {
        var names = NamesFor(session);
        var view = session.View(EventTableDefinition.Create(names), new OutputFormat.Table(IsWide: false));
        var isJson = session.Form() is OutputFormat.Json;
        await foreach (var item in new ServerSentEventReader(session.Api, session.Time).ReadAsync(path, ct))
        {
            if (item.EventType == "list" && JsonSerializer.Deserialize(item.Data, ApiJsonContext.Default.ListResponseEventItem) is { } all)
            {
                if (names is not null)
                    await names.LearnAsync(all.Items, ct);
                var list = Newest(view, all, limit);
                if (!isJson)
                    view.Print(list);
                else
                    list.Items.ToList().ForEach(e => PrintJson(session, e));
            }
            else if (item.EventType == "change" &&
                JsonSerializer.Deserialize(item.Data, ApiJsonContext.Default.WatchEventEventItem)?.Item is { } added)
            {
                if (names is not null)
                    await names.LearnAsync([added], ct);
                if (!isJson)
                    view.PrintRow(added);
                else if (view.Shows(added))
                    PrintJson(session, added);
            }

            session.Printer.Flush();
        }

        return ExitCode.Ok;
    }

    private static void PrintJson(CommandContext session, EventItem item) =>
        session.Printer.Line(JsonFormatter.Of(item, ApiJsonContext.Default.EventItem, isIndented: false));
}

internal static class EventTableDefinition
{
    /// <param name="names">Names of nodes and tasks, for which events have only ids; null if no filter needs them.</param>
    public static TableDefinition<EventItem> Create(EventObjectNameResolver? names = null) => new(
        ApiJsonContext.Default.EventItem,
        item => item.Revision,
        item => item.Event.Type,
        [
            new("TIME", (item, _) => TimeOf(item.Event.At)),
            new("TYPE", (item, _) => item.Event.Type),
            new("SUBJECT", (item, cell) => SubjectOf(item, cell)),
            new("MESSAGE", (item, _) => item.Event.Message),
            new("BY", (item, _) => item.Event.Actor ?? "", IsWide: true),
            new("FROM", (item, _) => item.Event.Address ?? "", IsWide: true),
            new("REVISION", (item, _) => item.Revision, IsWide: true),
        ],
        new Dictionary<string, FilterKeyDefinition<EventItem>>
        {
            ["type"] = new(item => [item.Event.Type], FilterMatchMode.Beginning),
            ["stack"] = new(item => [item.Event.Stack ?? ""]),
            ["service"] = new(item => [item.Event.Service ?? "", $"{item.Event.Stack}_{item.Event.Service}"]),
            ["task"] = new(item => names?.OfTask(item.Event) ?? []) { Id = item => item.Event.TaskId?.ToString() },
            ["node"] = new(item => names?.OfNode(item.Event) ?? []) { Id = item => item.Event.NodeId?.ToString() },
            ["actor"] = new(item => [item.Event.Actor ?? ""]),
        });

    public static string TimeOf(DateTimeOffset at) => $"{at.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}";

    private static string SubjectOf(EventItem item, TableCellContext<EventItem> cell)
    {
        var service = item.Event is { Stack: { } stack, Service: { } name } ? $"{stack}_{name}" : item.Event.Stack ?? item.Event.Service;
        var id = item.Event.TaskId?.ToString() ?? item.Event.NodeId?.ToString();
        return string.Join(' ', new[] { service, id is null ? null : cell.Id(id) }.Where(part => part is not null));
    }
}

/// <summary><c>gantry events verify</c>: exits with 1 if somebody changed, removed or added events.</summary>
internal static class EventLogIntegrityCommand
{
    public static Command Create(SharedArguments parts) =>
        new Command("verify", "Check that nobody has tampered with the events in the server's database. Exits with 1 if somebody has")
            .With(parts.Common.Output, parts.Common.Format)
            .Does(parts, async (session, ct) =>
            {
                var form = session.DocumentForm();
                var found = await session.Api.GetAsync(ApiPathBuilder.Of("events", "verification"), ApiJsonContext.Default.EventIntegrityReport, ct);
                session.PrintDocument(form, found, "events", static () => ApiJsonContext.Default.EventIntegrityReport, f => Print(session, f));
                return found.Problems.Count == 0 ? ExitCode.Ok : ExitCode.Error;
            });

    private static void Print(CommandContext session, EventIntegrityReport found)
    {
        if (found.Problems.Count > 0)
        {
            throw new CliException(ExitCode.Error, "Some events in the database were changed, removed or added.", "Check the logs of the server machine to find out who had access to the data directory.")
            {
                Details = [.. found.Problems.Select(TextOf)],
            };
        }

        session.Printer.Line(found switch
        {
            { Events: 1, From: { } only } => $"The only event ({EventTableDefinition.TimeOf(only)}) is unchanged.",
            { From: { } from, Until: { } until } => $"All {found.Events} events from {EventTableDefinition.TimeOf(from)} to {EventTableDefinition.TimeOf(until)} are unchanged.",
            _ => "There are no events to verify yet. New events can be verified after a few seconds.",
        });
    }

    private static string TextOf(EventLogTampering problem) => problem.Kind switch
    {
        EventLogTamperingKind.Missing => $"missing: one or more events{PlaceOf(problem)}",
        EventLogTamperingKind.Changed => $"changed: {TextOf(problem.Stored)}{PlaceOf(problem)}",
        EventLogTamperingKind.Added => $"added: {TextOf(problem.Stored)}{PlaceOf(problem)}",
        EventLogTamperingKind.Unproven => $"unverified: events{PlaceOf(problem)}; their signature was changed, or created with another key",
        EventLogTamperingKind.Unrecognized or _ => $"wrong: events{PlaceOf(problem)}",
    };

    private static string PlaceOf(EventLogTampering problem) => problem switch
    {
        { After: { } after, Before: { } before } => $" between {TextOf(after)} and {TextOf(before)}",
        { After: { } after } => $" after {TextOf(after)}",
        { Before: { } before } => $" before {TextOf(before)}",
        _ => "",
    };

    private static string TextOf(EventItem? item) =>
        item is null ? "an event" : TerminalTextSanitizer.Of($"{EventTableDefinition.TimeOf(item.Event.At)} {item.Event.Type} ({item.Event.Message.TrimEnd('.')})");
}
