using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>The API routes for events.</summary>
internal sealed class EventRoutes(StateStore store, TimeProvider time, EventIntegrityVerifier verifier) : IApiRoutes
{
    private const int DefaultLimit = 100;
    private const int MaxBatchSize = 10_000;

    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            EventApi.Verify,
            "Checks whether somebody has tampered with the events in the database.",
            (_, ct) => verifier.RunAsync(ct)
        );
        routes.MapStream(
            EventApi.List,
            new RouteMetadata(AccessLevel.Read, "Returns events, oldest first.")
            {
                Headers = ApiRouteTable.WatchHeaders,
                CanWatch = true,
                ForStacks = StackScopedRoleAccess.Filtered,
                Problems = [410, 503],
                Query =
                [
                    (
                        "since",
                        "Only return events from this time on. With watch=true, this can also be a revision: then only later events are sent."
                    ),
                    ("until", "Only return events before this time."),
                    ("stack", "Only return events of this stack."),
                    ("service", "Only return events of this service: SERVICE or STACK_SERVICE."),
                    (
                        "type",
                        "Only return events whose type starts with this text, for example stack. for all stack events. Separate several values with commas."
                    ),
                    (
                        "limit",
                        $"Maximum number of events to return ({DefaultLimit} by default, at most {MaxBatchSize}). If more events match, only the newest are returned."
                    ),
                    ("watch", "If true, streams new events as server-sent events."),
                ],
            },
            async (http, ct) =>
            {
                if (http.WantsEvents)
                    await new EventFeedStream(store, time, ParseFilter(http)).RunAsync(
                        http,
                        ParseQuery(http, store),
                        ct
                    );
                else
                    await ApiRouteTable.WriteAsync(http, await ListAsync(store, http, ct));
            }
        );
    }

    private static async Task<ListResponse<EventItem>> ListAsync(
        StateStore store,
        HttpContext http,
        CancellationToken ct
    )
    {
        var revision = store.Current.Revision;
        var items = await EventFeedStream.ReadAsync(store, ParseQuery(http, store), ct);
        return new ListResponse<EventItem>(items, revision.ToString());
    }

    private static EventQuery ParseQuery(HttpContext http, StateStore store) =>
        new(
            ClusterRevision.None with
            {
                Epoch = store.Current.Revision.Epoch,
            },
            http.GetQueryNumber("limit", MaxBatchSize) ?? DefaultLimit
        )
        {
            // A revision is not a time: it is where a watch resumes.
            Since =
                ClusterRevision.TryParse(http.GetQueryText("since"), out _) && http.WantsEvents
                    ? null
                    : http.GetQueryTime("since"),
            Until = http.GetQueryTime("until"),
            Newest = true,
            Wanted = ParseFilter(http).Matches,
        };

    private static EventFilter ParseFilter(HttpContext http) =>
        new(
            http.GetQueryText("stack"),
            http.GetQueryText("service"),
            http.GetQueryText("type")
                ?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            http.Caller
        );
}

/// <summary>Selects the events that a client wants. Null selects all.</summary>
/// <param name="Service">The service's name, or its full name including the stack.</param>
/// <param name="Types">Prefixes of the event type; any of them may match.</param>
internal sealed record EventFilter(string? Stack, string? Service, IReadOnlyList<string>? Types, Caller Caller)
{
    public bool Matches(ClusterEvent clusterEvent) =>
        Caller.CanSee(clusterEvent.Stack)
        && (Stack is null || clusterEvent.Stack == Stack)
        && (
            Service is null
            || clusterEvent.Service == Service
            || $"{clusterEvent.Stack}_{clusterEvent.Service}" == Service
        )
        && (Types is null or [] || Types.Any(t => clusterEvent.Type.StartsWith(t, StringComparison.OrdinalIgnoreCase)));
}
