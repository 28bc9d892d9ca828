using System.Globalization;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Gantry.Manager.Transport;

/// <summary>Registers routes. Each must declare who may use it and what it returns, or it is not served.</summary>
/// <param name="stopping">Signals that the server is shutting down: streams end, and their clients reconnect.</param>
internal sealed class ApiRouteTable(
    IEndpointRouteBuilder routes,
    StateStore store,
    TimeProvider time,
    IdempotencyCache idempotencyCache,
    IdempotencyStore idempotencyStore,
    WriteConcurrencyLimiter writeLimiter,
    CancellationToken stopping
)
{
    /// <summary>For resources that can only be watched from their current state on, not resumed.</summary>
    public static readonly (string, string) WatchFlag = (
        "watch",
        "If true, streams server-sent events: first the current state, then every change."
    );

    /// <summary>Query parameters of lists that can be watched.</summary>
    public static readonly IReadOnlyList<(string, string)> WatchQuery =
    [
        WatchFlag,
        ("since", "With watch=true: only streams the changes after this revision, without the initial list."),
    ];

    /// <summary>Headers that a resumed watch reads in addition to its query.</summary>
    public static readonly IReadOnlyList<(string, string)> WatchHeaders =
    [
        ("Last-Event-ID", "With watch=true: ID of the last event received. The stream continues after this event."),
    ];

    /// <summary>Headers for objects that may only be created once.</summary>
    public static readonly IReadOnlyList<(string, string)> CreationHeaders =
    [
        ("If-None-Match", "Set to * to only create the object: returns 412 if it already exists."),
    ];

    public static readonly (string, string) AcceptQuery = (
        Danger.AcceptParameter,
        "The names of the dangers to accept, separated by commas. A refusal with the code 'dangerous' lists them."
    );

    public static readonly (string, string) FilesQuery = (
        FileAnswer.Parameter,
        "Answers to conflicts in writable relative mounts, separated by commas: config:PATH, data:PATH or replace:PATH. A refusal with the code 'file_conflict' offers them."
    );

    private static readonly (string, string)[] ChangeQuery =
    [
        ("dryRun", "If true, returns what would change, without changing anything."),
    ];

    private static readonly (string, string)[] ChangeHeaders =
    [
        (
            FailoverProtocol.IdempotencyKeyHeader,
            "Unique key for this request. Repeating the request with the same key within ten minutes returns the first response without changing anything again."
        ),
        ("If-Match", "ETag from your last read; returns 412 if the object has changed since then."),
    ];

    private static readonly (string, string) PreferHeader = (
        "Prefer",
        "return=review: a dry run returns a ChangeReview, which describes the change for a person. "
            + "return=minimal: the plan in the response to a change of a stack only names the stack, which saves seconds for ten thousand tasks; a dry run ignores it."
    );

    // Caused by names, the current state, the body, or the store.
    private static readonly int[] ChangeProblems = [404, 409, 412, 413, 422, 503, 507];

    /// <summary>Maps a list that can be watched.</summary>
    /// <param name="getList">Creates the feed from the query.</param>
    /// <param name="problems">Statuses for errors in the query or the URL.</param>
    public void MapList<T>(
        ApiRoute<ListResponse<T>> route,
        string summary,
        Func<HttpContext, WatchableList<T>> getList,
        int[] problems,
        params (string, string)[] query
    )
        where T : class => MapList(AccessLevel.Read, route, summary, getList, problems, query);

    /// <param name="access">
    /// Unless it is <see cref="AccessLevel.Read"/>, the feed itself must contain only what the caller may see. Roles for one
    /// stack never get a list for <see cref="AccessLevel.Admin"/>.
    /// </param>
    public void MapList<T>(
        AccessLevel access,
        ApiRoute<ListResponse<T>> route,
        string summary,
        Func<HttpContext, WatchableList<T>> getList,
        int[] problems,
        params (string, string)[] query
    )
        where T : class => MapStream(route, CreateListMetadata(access, summary, problems, query), (http, ct) =>
        {
            var requested = access == AccessLevel.Read ? getList(http).FilterForCaller(http.Caller) : getList(http);
            if (http.WantsEvents)
                return new ListWatchStream<T>(requested, store, time).RunAsync(http, http.ResumesAfter, ct);
            var state = store.Current;
            return WriteAsync(http, new ListResponse<T>([.. requested.List(state)], state.Revision.ToString()));
        });

    public void MapList<T>(ApiRoute<ListResponse<T>> route, string summary, Func<HttpContext, WatchableList<T>> getList)
        where T : class => MapList(route, summary, getList, []);

    /// <param name="read">
    /// Returns the item and its ETag; a null ETag is omitted. The ETag is only for conditional changes (If-Match):
    /// observed values, such as the number of running tasks, change without it, so it must never lead to a 304.
    /// </param>
    public void MapItem<T>(
        ApiRoute<T> route,
        string summary,
        Func<HttpContext, Snapshot, (T Item, string? ETag)> read
    ) => MapItem(AccessLevel.Read, route, summary, read);

    public void MapItem<T>(
        AccessLevel access,
        ApiRoute<T> route,
        string summary,
        Func<HttpContext, Snapshot, (T Item, string? ETag)> read
    ) =>
        Map(
            route,
            new RouteMetadata(access, summary)
            {
                IsServedWithoutLeader = true,
                Problems = GetLookupErrorStatuses(route.Path),
            },
            http =>
            {
                var (item, etag) = read(http, store.Current);
                http.Response.Headers.ETag = etag;
                return WriteAsync(http, item);
            }
        );

    public void MapRead<T>(
        ApiRoute<T> route,
        string summary,
        Func<HttpContext, CancellationToken, Task<T>> read,
        params (string, string)[] query
    ) => MapRead(AccessLevel.Read, StackScopedRoleAccess.None, route, summary, read, query);

    public void MapRead<T>(
        AccessLevel access,
        StackScopedRoleAccess use,
        ApiRoute<T> route,
        string summary,
        Func<HttpContext, CancellationToken, Task<T>> read,
        params (string, string)[] query
    ) =>
        Map(
            route,
            new RouteMetadata(access, summary)
            {
                ForStacks = use,
                Query = query,
                Problems = query.Length > 0 ? [404, 409] : GetLookupErrorStatuses(route.Path),
            },
            async http => await WriteAsync(http, await read(http, http.RequestAborted))
        );

    /// <summary>
    /// Maps a read whose query parameters name no objects, so only the path can cause a lookup error.
    /// </summary>
    public void MapRead<T>(
        ApiRoute<T> route,
        string summary,
        Func<HttpContext, T> read,
        params (string, string)[] query
    ) =>
        Map(
            route,
            new RouteMetadata(AccessLevel.Read, summary)
            {
                Query = query,
                Problems = GetLookupErrorStatuses(route.Path),
            },
            http => WriteAsync(http, read(http))
        );

    /// <summary>Maps a change that creates a deployment.</summary>
    /// <param name="headers">The headers that this route reads in addition to the standard headers of a change.</param>
    public void MapChange(
        ApiRoute<StackChangeResponse> route,
        string summary,
        Func<MutatingApiRequest, ValueTask<StackChangeReport>> change,
        IReadOnlyList<(string, string)>? headers = null,
        params (string, string)[] query
    ) => MapStackChange(route, summary, change, headers ?? [], query);

    public void MapChange<TBody>(
        ApiRoute<TBody, StackChangeResponse> route,
        string summary,
        Func<MutatingApiRequest<TBody>, ValueTask<StackChangeReport>> change,
        IReadOnlyList<(string, string)>? headers = null,
        params (string, string)[] query
    ) => MapStackChange(route, summary, request => change(new(request.Http, request.Body)), headers ?? [], query);

    /// <summary>
    /// Maps any other change. Like all changes, it must respect <see cref="MutatingApiRequest.IsDryRun"/> and
    /// <c>If-Match</c>.
    /// </summary>
    public void MapMutation<T>(ApiRoute<T> route, RouteMetadata metadata, Func<MutatingApiRequest, Task<T>> change) =>
        MapRawMutation(route, metadata, async request => ApiResponse.FromJson(await change(request)));

    public void MapMutation<TBody, T>(
        ApiRoute<TBody, T> route,
        RouteMetadata metadata,
        Func<MutatingApiRequest<TBody>, Task<T>> change
    ) =>
        MapRawMutation(route, metadata, async request =>
            ApiResponse.FromJson(await change(new(request.Http, request.Body)))
        );

    /// <summary>Maps a change that chooses the status of its response.</summary>
    public void MapRawMutation(
        IApiRoute route,
        RouteMetadata metadata,
        Func<MutatingApiRequest, Task<ApiResponse>> change
    ) =>
        Map(
            route,
            metadata with
            {
                Query = [.. ChangeQuery, .. metadata.Query],
                Headers = [.. ChangeHeaders, PreferHeader, .. metadata.Headers],
                IsChange = true,
                Problems = ChangeProblems,
            },
            http => HandleMutationAsync(http, route, metadata, change)
        );

    /// <summary>Maps a response that may continue until the client disconnects.</summary>
    public void MapStream(IApiRoute route, RouteMetadata metadata, Func<HttpContext, CancellationToken, Task> stream) =>
        Map(route, metadata, http => StreamAsync(http, stream));

    /// <summary>Maps a route of another protocol, which <c>Gantry.Client</c> does not declare.</summary>
    public void MapUndeclared(
        string pattern,
        RouteMetadata metadata,
        Func<HttpContext, CancellationToken, Task> stream,
        params string[] methods
    ) => Map(methods, pattern, metadata with { IsLink = true }, http => StreamAsync(http, stream));

    /// <summary>
    /// Maps a route of the worker link. It is not part of the documented API: workers of one release talk to managers
    /// of the same and the next release.
    /// </summary>
    public void MapWorkerRoute(
        string method,
        string pattern,
        AccessLevel access,
        string summary,
        Func<HttpContext, CancellationToken, Task> answer
    ) => MapUndeclared(pattern, new RouteMetadata(access, summary), answer, method);

    public static async Task WriteAsync<T>(HttpContext http, T value, JsonTypeInfo<T>? type = null)
    {
        http.Response.ContentType = "application/json";
        await JsonSerializer.SerializeAsync(
            http.Response.BodyWriter,
            value,
            type ?? ApiJsonContext.Get<T>(),
            http.RequestAborted
        );
    }

    private static RouteMetadata CreateListMetadata(
        AccessLevel access,
        string summary,
        int[] problems,
        (string, string)[] query
    ) =>
        new(access, summary)
        {
            Query = [.. query, .. WatchQuery],
            Headers = WatchHeaders,
            CanWatch = true,
            IsServedWithoutLeader = true,
            ForStacks = access == AccessLevel.Admin ? StackScopedRoleAccess.None : StackScopedRoleAccess.Filtered,
            Problems = [.. problems, 410],
        };

    // A stack has one name; other objects can be given by part of their name, which may be ambiguous.
    private static int[] GetLookupErrorStatuses(string pattern) =>
        pattern.Contains("{service}", StringComparison.Ordinal)
        || pattern.Contains("{task}", StringComparison.Ordinal)
        || pattern.Contains("{node}", StringComparison.Ordinal)
            ? [404, 409]
        : pattern.Contains('{') ? [404]
        : [];

    private async Task StreamAsync(HttpContext http, Func<HttpContext, CancellationToken, Task> stream)
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            await stream(http, stopCts.Token);
        }
        catch (OperationCanceledException) when (stopCts.IsCancellationRequested)
        {
            // Abort the connection, so that the client sees an incomplete stream and reconnects.
            http.Abort();
        }
    }

    private void MapStackChange(
        IApiRoute route,
        string summary,
        Func<MutatingApiRequest, ValueTask<StackChangeReport>> change,
        IReadOnlyList<(string, string)> headers,
        (string, string)[] query
    ) =>
        MapRawMutation(
            route,
            new RouteMetadata(AccessLevel.Write, summary) { Query = [.. query, AcceptQuery], Headers = headers },
            async request =>
            {
                var report = WarnIfRestoring(await change(request));
                if (request.WantsReview)
                    request.Announce(
                        StackChangeReviewer.Review(
                            report,
                            hasStackETag: route.Path.StartsWith(StackApi.Get.Path, StringComparison.Ordinal)
                        )
                    );
                return ChangeResponseMapper.ToResponse(report, request.WantsMinimum);
            }
        );

    private StackChangeReport WarnIfRestoring(StackChangeReport report) =>
        store.Current.Settings.IsRestoring
            ? report with
            {
                Warnings =
                [
                    .. report.Warnings,
                    "This change waits until the restore of the cluster is confirmed. See 'gantry cluster status'.",
                ],
            }
            : report;

    private async Task HandleMutationAsync(
        HttpContext http,
        IApiRoute route,
        RouteMetadata metadata,
        Func<MutatingApiRequest, Task<ApiResponse>> change
    )
    {
        var request = await MutatingApiRequest.ReadAsync(http);
        if (metadata.NeedsCurrentState)
            ApiProblemFactory.ThrowIfRestoring(store.Current);
        if (route.BodyType is null)
            request.RejectBody();
        await WriteAsync(http, await idempotencyCache.ExecuteOnceAsync(request, async () =>
            {
                using var lease = await writeLimiter.BeginAsync(metadata.IsExclusive, request.Aborted);
                var response = await idempotencyStore.ExecuteOnceAsync(request, () => RunAsync(request, change));
                // A route that says nothing of its effects is not taken for harmless.
                return request.WantsReview
                    ? ApiResponse.FromJson(request.Review ?? ChangeReview.Disruptive(metadata.Summary))
                    : response;
            }));
    }

    // A repeated request gets the kept response, so that must have the progress too.
    private static async Task<ApiResponse> RunAsync(
        MutatingApiRequest request,
        Func<MutatingApiRequest, Task<ApiResponse>> change
    )
    {
        var response = await change(request);
        var reported = request.Http.Response.Headers[ChangeProgress.Header];
        return reported.Count == 0 ? response : response with { Progress = reported.ToString() };
    }

    public static Task WriteAsync(HttpContext http, ApiResponse response)
    {
        http.Response.StatusCode = response.Status;
        if (response.Progress is { } progress)
            http.Response.Headers[ChangeProgress.Header] = progress;
        if (response.Body.Length == 0)
            return Task.CompletedTask;
        http.Response.ContentType = response.ContentType;
        http.Response.Headers.ContentLength = response.Body.Length;
        return http.Response.Body.WriteAsync(response.Body, http.RequestAborted).AsTask();
    }

    // Over HTTP/2, a WebSocket is opened with CONNECT.
    private void Map(IApiRoute route, RouteMetadata metadata, RequestDelegate handler) =>
        Map(
            route is ApiRoute<WebSocket> ? [route.Method.Method, HttpMethods.Connect] : [route.Method.Method],
            route.Path,
            metadata with
            {
                Request = route.BodyType,
                Response = route.ResponseType,
            },
            handler
        );

    // OpenAPI looks for the method behind a route; a plain delegate avoids compiling forty handlers at startup.
    private void Map(string[] methods, string pattern, RouteMetadata metadata, RequestDelegate handler)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{methods[0]} {pattern}");
        routes
            .MapMethods(pattern, methods, handler)
            .WithMetadata([metadata, handler.Method, .. metadata.GetOpenApiMetadata()])
            .WithDisplayName(name);
    }
}
