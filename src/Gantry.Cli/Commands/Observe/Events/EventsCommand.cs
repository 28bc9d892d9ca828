using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Observe.Events;

/// <summary><c>gantry events</c>, also <c>gantry event</c></summary>
internal static class EventsCommand
{
    private const string TypeFilter = "type=";

    // The server's default.
    private const int DefaultLimit = 100;
    private const string MaxBatchSize = "10000";

    public static Command Create(SharedArguments shared)
    {
        var command = new Command("events", "Show cluster events") { Aliases = { "event" } };
        var since = command.AddText(
            "--since",
            "TIME",
            "Only show events since this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago"
        );
        var until = command.AddText(
            "--until",
            "TIME",
            "Only show events before this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago"
        );
        var stack = command.Declare(shared.CreateStackFilter("Only show events of this stack"));
        var limit = command.AddNumber(
            "--limit",
            "N",
            "Only show the newest events, up to this number (default 100)",
            "-n"
        );
        var follow = command.AddFlag("--follow", "Keep running and show new events", "-f");
        return command
            .WithListOptions(shared, canWatch: true, filter: shared.Common.LongFilter)
            .WithAction(shared, (context, ct) =>
            {
                var now = context.Time.GetUtcNow();
                var request = EventApi
                    .List.WithQuery("since", TimeOptionParser.ParsePointInTime("--since", context.Get(since), now))
                    .WithQuery("until", TimeOptionParser.ParsePointInTime("--until", context.Get(until), now))
                    .WithQuery("stack", context.Get(stack))
                    .WithQuery("type", GetTypeFilter(context))
                    .WithQuery("limit", GetLimit(context, context.Get(limit)));
                return context.Get(follow) || context.Get(context.Common.Watch)
                    ? FollowAsync(context, request, context.Get(limit), ct)
                    : ListAsync(context, request, context.Get(limit), ct);
            });
    }

    private static async Task<int> ListAsync(
        CommandContext context,
        ApiRequest<ListResponse<EventItem>> request,
        int? limit,
        CancellationToken ct
    )
    {
        if (context.Filters.Count == 0)
            return await context.ListAsync(request, () => EventTableDefinition.Create(), ct);

        var names = CreateNameResolver(context);
        var listPrinter = context.CreateListPrinter(EventTableDefinition.Create(names));
        var all = await context.Api.CallAsync(request, ct);
        if (names is not null)
            await names.LoadNamesAsync(all.Items, ct);
        listPrinter.Print(TakeNewest(listPrinter, all, limit));
        return ExitCode.Ok;
    }

    /// <summary>Joins the types with commas. The server matches them as prefixes.</summary>
    private static string? GetTypeFilter(CommandContext context)
    {
        var types = context
            .Filters.Where(f => f.StartsWith(TypeFilter, StringComparison.Ordinal))
            .Select(f => f[TypeFilter.Length..])
            .ToList();
        return types.Count == 0 || types.Contains("") ? null : string.Join(',', types);
    }

    // The server cannot filter by other keys: request the maximum number of events, filter them here, and then apply
    // the limit.
    private static string? GetLimit(CommandContext context, int? limit) =>
        context.Filters.Any(f => !f.StartsWith(TypeFilter, StringComparison.Ordinal))
            ? MaxBatchSize
            : limit?.ToString();

    /// <returns>Null if no filter needs names, because fetching them takes two more calls.</returns>
    private static EventObjectNameResolver? CreateNameResolver(CommandContext context) =>
        context.Filters.Any(f =>
            f.StartsWith("node=", StringComparison.Ordinal) || f.StartsWith("task=", StringComparison.Ordinal)
        )
            ? new EventObjectNameResolver(context.Api)
            : null;

    private static ListResponse<EventItem> TakeNewest(
        ListPrinter<EventItem> listPrinter,
        ListResponse<EventItem> list,
        int? limit
    ) => list with { Items = [.. list.Items.Where(listPrinter.IsVisible).TakeLast(limit ?? DefaultLimit)] };

    // Events are only ever added, so print one row each, on a terminal too.
    private static async Task<int> FollowAsync(
        CommandContext context,
        ApiRequest<ListResponse<EventItem>> request,
        int? limit,
        CancellationToken ct
    )
    {
        var names = CreateNameResolver(context);
        var listPrinter = context.CreateListPrinter(
            EventTableDefinition.Create(names),
            new OutputFormat.Table(IsWide: false)
        );
        var isJson = context.GetOutputFormat() is OutputFormat.Json;
        await foreach (var update in context.Api.WatchAsync(request, ct))
        {
            if (update.List is { } all)
            {
                if (names is not null)
                    await names.LoadNamesAsync(all.Items, ct);
                var list = TakeNewest(listPrinter, all, limit);
                if (!isJson)
                    listPrinter.Print(list);
                else
                    list.Items.ToList().ForEach(e => PrintJson(context, e));
            }
            else if (update.Change?.Item is { } added)
            {
                if (names is not null)
                    await names.LoadNamesAsync([added], ct);
                if (!isJson)
                    listPrinter.PrintRow(added);
                else if (listPrinter.IsVisible(added))
                    PrintJson(context, added);
            }

            context.Printer.Flush();
        }

        return ExitCode.Ok;
    }

    private static void PrintJson(CommandContext context, EventItem item) =>
        context.Printer.WriteLine(JsonFormatter.Format(item, ApiJsonContext.Default.EventItem, isIndented: false));
}
