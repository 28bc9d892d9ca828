using Gantry.Manager.Api.Watch;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class EventRoutes
{
    private const int DefaultLimit = 100;
    private const int MostAtOnce = 10_000;

    public static void MapEvents(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.Read(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            "/v1/events/verification",
            "Checks whether somebody has tampered with the events in the database.",
            (_, ct) => api.Events.RunAsync(ct),
            ApiJsonContext.Default.EventIntegrityReport);
        routes.Stream(
            "/v1/events",
            new RouteMetadata(AccessLevel.Read, "Returns events, oldest first.")
            {
                Response = typeof(ListResponse<EventItem>),
                Headers = ApiRouteTable.WatchHeaders,
                CanWatch = true,
                ForStacks = StackScopedRoleAccess.Filtered,
                Problems = [410, 503],
                Query =
                [
                    ("since", "Only return events from this time on. With watch=true, this can also be a revision: then only later events are sent."),
                    ("until", "Only return events before this time."),
                    ("stack", "Only return events of this stack."),
                    ("service", "Only return events of this service: SERVICE or STACK_SERVICE."),
                    ("type", "Only return events whose type starts with this text, for example stack. for all stack events. Separate several values with commas."),
                    ("limit", $"Maximum number of events to return ({DefaultLimit} by default, at most {MostAtOnce}). If more events match, only the newest are returned."),
                    ("watch", "If true, streams new events as server-sent events."),
                ],
            },
            async (http, ct) =>
            {
                if (http.WantsEvents)
                    await new EventFeedStream(api.Store, api.Time, FilterOf(http)).RunAsync(http, QueryOf(http, api.Store), ct);
                else
                    await ApiRouteTable.WriteAsync(http, await ListAsync(api.Store, http, ct), ApiJsonContext.Default.ListResponseEventItem);
            });
    }

    private static async Task<ListResponse<EventItem>> ListAsync(StateStore store, HttpContext http, CancellationToken ct)
    {
        var revision = store.Current.Revision;
        var items = await EventFeedStream.ReadAsync(store, QueryOf(http, store), ct);
        return new ListResponse<EventItem>(items, revision.ToString());
    }

    private static EventQuery QueryOf(HttpContext http, StateStore store) =>
        new(ClusterRevision.None with { Epoch = store.Current.Revision.Epoch }, http.QueryNumber("limit", MostAtOnce) ?? DefaultLimit)
        {
            // A revision is not a time: it is where a watch resumes.
            Since = ClusterRevision.TryParse(http.QueryText("since"), out _) && http.WantsEvents ? null : http.QueryTime("since"),
            Until = http.QueryTime("until"),
            Newest = true,
            Wanted = FilterOf(http).Matches,
        };

    private static EventFilter FilterOf(HttpContext http) => new(
        http.QueryText("stack"),
        http.QueryText("service"),
        http.QueryText("type")?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
        http.Caller);
}

/// <summary>Selects the events that a client wants. Null selects all.</summary>
/// <param name="Service">The service's name, or its full name including the stack.</param>
/// <param name="Types">Prefixes of the event type; any of them may match.</param>
internal sealed record EventFilter(string? Stack, string? Service, IReadOnlyList<string>? Types, Caller Caller)
{
    public bool Matches(ClusterEvent happened) =>
        Caller.MaySee(happened.Stack) &&
        (Stack is null || happened.Stack == Stack) &&
        (Service is null || happened.Service == Service || $"{happened.Stack}_{happened.Service}" == Service) &&
        (Types is null or [] || Types.Any(t => happened.Type.StartsWith(t, StringComparison.OrdinalIgnoreCase)));
}

/// <summary>Streams events to one client as they happen.</summary>
internal sealed class EventFeedStream(StateStore store, TimeProvider time, EventFilter filter)
{
    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(15);

    /// <param name="query">Selects the events sent first.</param>
    public async Task RunAsync(HttpContext http, EventQuery query, CancellationToken ct)
    {
        var events = new ServerSentEventWriter(http.Response);

        // For events, since may also be a time, which only applies to the list.
        var after = http.LastEvent ?? (ClusterRevision.TryParse(http.QueryText("since"), out var since) ? since : null);
        var isResumed = after is not null;
        var at = after ?? store.Current.Revision;
        if (isResumed)
            store.ChangesAfter(at);

        events.Begin();
        if (!isResumed)
            await events.SendListAsync(at, new ListResponse<EventItem>(await ReadAsync(store, query, ct), at.ToString()), ApiJsonContext.Default.ListResponseEventItem, ct);
        await events.FlushAsync(ct);
        while (true)
        {
            foreach (var set in store.ChangesAfter(at))
            {
                await SendAsync(events, set, ct);
                at = set.Revision;
            }

            await events.FlushAsync(ct);
            if (!await store.ChangedWithinAsync(at, KeepAlive, time, ct))
                await events.KeepAliveAsync(at, ct);
        }
    }

    /// <summary>The newest events that match the query, oldest first.</summary>
    public static async Task<IReadOnlyList<EventItem>> ReadAsync(StateStore store, EventQuery query, CancellationToken ct)
    {
        var stored = await store.ReadEventsAsync(query, ct);
        return [.. stored.Select(e => new EventItem(e.Revision.ToString(), e.Event))];
    }

    private async Task SendAsync(ServerSentEventWriter events, ChangeSet set, CancellationToken ct)
    {
        var at = set.Revision.ToString();
        var changes = set.Events.Where(filter.Matches).Select(e => new WatchEvent<EventItem>("put", at, at, new EventItem(at, e))).ToList();
        await events.SendChangesAsync(set.Revision, changes, ApiJsonContext.Default.WatchEventEventItem, ct);
    }
}
