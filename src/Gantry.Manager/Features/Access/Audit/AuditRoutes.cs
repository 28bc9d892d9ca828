using System.Buffers;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>The API routes that read the audit log.</summary>
internal sealed class AuditRoutes(StateStore store, AuditLog audit, EventIntegrityVerifier verifier) : IApiRoutes
{
    private const int DefaultLimit = 100;
    private const int MaxLimit = 10_000;
    private const string JsonLines = "application/x-ndjson";

    private static readonly (string, string)[] Filters =
    [
        ("since", "Only return events from this time on."),
        ("until", "Only return events before this time."),
        ("user", "Only return what this user did."),
        ("address", "Only return requests from this IP address, or 'local' for the socket of a manager."),
        ("stack", "Only return events of this stack."),
        ("type", "Only return events whose type starts with this text."),
        ("refused", "If true, only return refused requests and logins."),
    ];

    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            AuditApi.List,
            "Returns the newest events of the audit log, oldest first: who changed or was refused what, and from where.",
            ListAsync,
            [
                .. Filters,
                ("limit", $"Maximum number of events to return ({DefaultLimit} by default, at most {MaxLimit})."),
            ]
        );
        routes.MapStream(
            AuditApi.Export,
            new RouteMetadata(
                AccessLevel.Admin,
                "Returns all events of the audit log that match, oldest first, one per line."
            )
            {
                Query = Filters,
                ContentType = JsonLines,
            },
            ExportAsync
        );
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            AuditApi.Verify,
            "Checks whether somebody has tampered with the events in the database, or with the older part of the audit log.",
            (_, ct) => verifier.RunWithArchivesAsync(ct)
        );
    }

    private static EventItem ToItem(StoredEvent stored) => new(stored.Revision.ToString(), stored.Event);

    private static EventQuery ParseQuery(HttpContext http, int limit)
    {
        var (user, address, isRefused) = (
            http.GetQueryText("user"),
            http.GetQueryText("address"),
            http.GetQueryFlag("refused")
        );
        var filter = new EventFilter(
            http.GetQueryText("stack"),
            Service: null,
            [http.GetQueryText("type") ?? ""],
            http.Caller
        );
        return new EventQuery(ClusterRevision.None, limit)
        {
            Since = http.GetQueryTime("since"),
            Until = http.GetQueryTime("until"),
            Wanted = e =>
                filter.Matches(e)
                && (user is null || e.Actor == user)
                && (address is null || e.Address == address)
                && (!isRefused || e.IsRefusal()),
        };
    }

    private async Task<ListResponse<EventItem>> ListAsync(HttpContext http, CancellationToken ct)
    {
        var revision = store.Current.Revision;
        var query = ParseQuery(http, http.GetQueryNumber("limit", MaxLimit) ?? DefaultLimit) with { Newest = true };
        return new([.. (await audit.ReadAsync(query, ct)).Select(ToItem)], revision.ToString());
    }

    private async Task ExportAsync(HttpContext http, CancellationToken ct)
    {
        var (query, body) = (ParseQuery(http, MaxLimit), http.Response.BodyWriter);
        http.Response.ContentType = JsonLines;
        while (await audit.ReadAsync(query, ct) is [.., var last] page)
        {
            foreach (var stored in page)
            {
                body.Write(JsonSerializer.SerializeToUtf8Bytes(ToItem(stored), ApiJsonContext.Default.EventItem));
                body.Write("\n"u8);
            }

            await body.FlushAsync(ct);
            query = query with { After = last.Revision };
        }
    }
}
