using System.CommandLine;
using System.Text.Json;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Events;

/// <summary><c>gantry events</c>, also <c>gantry event</c></summary>
internal static class EventsCommand
{
    private const string TypeFilter = "type=";

    // The server's default.
    private const int DefaultLimit = 100;
    private const string MaxBatchSize = "10000";

    public static Command Create(SharedArguments parts)
    {
        var since = new Option<string?>("--since") { Description = "Only show events since this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago", HelpName = "TIME" };
        var until = new Option<string?>("--until") { Description = "Only show events before this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago", HelpName = "TIME" };
        var stack = parts.CreateStackFilter("Only show events of this stack");
        var limit = new Option<int?>("--limit", "-n") { Description = "Only show the newest events, up to this number (default 100)", HelpName = "N" };
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep running and show new events" };
        return new Command("events", "Show cluster events") { Aliases = { "event" } }.With(since, until, stack, limit, follow, EventLogIntegrityCommand.Create(parts)).WithListOptions(parts, canWatch: true, filter: parts.Common.LongFilter)
            .WithAction(parts, (session, ct) =>
            {
                var now = session.Time.GetUtcNow();
                var path = ApiPathBuilder.With(
                    ApiPathBuilder.Build("events"),
                    ("since", TimeOptionParser.ParsePointInTime("--since", session.Get(since), now)),
                    ("until", TimeOptionParser.ParsePointInTime("--until", session.Get(until), now)),
                    ("stack", session.Get(stack)),
                    ("type", GetTypeFilter(session)),
                    ("limit", GetLimit(session, session.Get(limit))));
                return session.Get(follow) || session.Get(session.Common.Watch)
                    ? FollowAsync(session, path, session.Get(limit), ct)
                    : ListAsync(session, path, session.Get(limit), ct);
            });
    }

    private static async Task<int> ListAsync(CommandContext session, string path, int? limit, CancellationToken ct)
    {
        if (session.Filters.Count == 0)
            return await session.ListAsync(path, static () => new ListCommandDefinition<EventItem>(EventTableDefinition.Create(), ApiJsonContext.Default.ListResponseEventItem), ct);

        var names = CreateNameResolver(session);
        var view = session.CreateListPrinter(EventTableDefinition.Create(names));
        var all = await session.Api.GetAsync(path, ApiJsonContext.Default.ListResponseEventItem, ct);
        if (names is not null)
            await names.LoadNamesAsync(all.Items, ct);
        view.Print(TakeNewest(view, all, limit));
        return ExitCode.Ok;
    }

    /// <summary>Joins the types with commas. The server matches them as prefixes.</summary>
    private static string? GetTypeFilter(CommandContext session)
    {
        var types = session.Filters.Where(f => f.StartsWith(TypeFilter, StringComparison.Ordinal)).Select(f => f[TypeFilter.Length..]).ToList();
        return types.Count == 0 || types.Contains("") ? null : string.Join(',', types);
    }

    // The server cannot filter by other keys: request the maximum number of events, filter them here, and then apply the limit.
    private static string? GetLimit(CommandContext session, int? limit) =>
        session.Filters.Any(f => !f.StartsWith(TypeFilter, StringComparison.Ordinal)) ? MaxBatchSize : limit?.ToString();

    /// <returns>Null if no filter needs names, because fetching them takes two more calls.</returns>
    private static EventObjectNameResolver? CreateNameResolver(CommandContext session) =>
        session.Filters.Any(f => f.StartsWith("node=", StringComparison.Ordinal) || f.StartsWith("task=", StringComparison.Ordinal))
            ? new EventObjectNameResolver(session.Api)
            : null;

    private static ListResponse<EventItem> TakeNewest(ListPrinter<EventItem> view, ListResponse<EventItem> list, int? limit) =>
        list with { Items = [.. list.Items.Where(view.IsVisible).TakeLast(limit ?? DefaultLimit)] };

    // Events are only ever added, so print one row each, on a terminal too.
    private static async Task<int> FollowAsync(CommandContext session, string path, int? limit, CancellationToken ct)
    {
        var names = CreateNameResolver(session);
        var view = session.CreateListPrinter(EventTableDefinition.Create(names), new OutputFormat.Table(IsWide: false));
        var isJson = session.GetOutputFormat() is OutputFormat.Json;
        await foreach (var item in new ServerSentEventReader(session.Api, session.Time).ReadAsync(path, ct))
        {
            if (item.EventType == "list" && JsonSerializer.Deserialize(item.Data, ApiJsonContext.Default.ListResponseEventItem) is { } all)
            {
                if (names is not null)
                    await names.LoadNamesAsync(all.Items, ct);
                var list = TakeNewest(view, all, limit);
                if (!isJson)
                    view.Print(list);
                else
                    list.Items.ToList().ForEach(e => PrintJson(session, e));
            }
            else if (item.EventType == "change" &&
                JsonSerializer.Deserialize(item.Data, ApiJsonContext.Default.WatchEventEventItem)?.Item is { } added)
            {
                if (names is not null)
                    await names.LoadNamesAsync([added], ct);
                if (!isJson)
                    view.PrintRow(added);
                else if (view.IsVisible(added))
                    PrintJson(session, added);
            }

            session.Printer.Flush();
        }

        return ExitCode.Ok;
    }

    private static void PrintJson(CommandContext session, EventItem item) =>
        session.Printer.WriteLine(JsonFormatter.Format(item, ApiJsonContext.Default.EventItem, isIndented: false));
}
