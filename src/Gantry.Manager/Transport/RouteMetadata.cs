using Gantry.Manager.Changes;
using Microsoft.AspNetCore.Routing;

namespace Gantry.Manager.Transport;

/// <summary>The access level and OpenAPI description of a route. A route without metadata is not served.</summary>
internal sealed record RouteMetadata(AccessLevel Access, string Summary)
{
    /// <summary>Query parameters: name and meaning.</summary>
    public IReadOnlyList<(string Name, string Meaning)> Query { get; init; } = [];

    /// <summary>Request headers: name and meaning.</summary>
    public IReadOnlyList<(string Name, string Meaning)> Headers { get; init; } = [];

    /// <summary>
    /// Error statuses that the route may return in addition to those of every route: 400, 401, 403 and 500.
    /// </summary>
    public IReadOnlyList<int> Problems { get; init; } = [];

    /// <summary>
    /// The access of callers who have only stack-scoped roles, if the URL does not identify a stack or one of its
    /// objects.
    /// </summary>
    public StackScopedRoleAccess ForStacks { get; init; }

    /// <summary>Whether the route has a dry run, a review and an idempotency key.</summary>
    public bool IsChange { get; init; }

    /// <summary>Whether the route can respond with server-sent events on request.</summary>
    public bool CanWatch { get; init; }

    /// <summary>Whether another program chooses the query parameters, so that unknown ones are ignored.</summary>
    public bool AcceptsAnyQuery { get; init; }

    /// <summary>Part of another protocol, the worker link or the registry: omitted from the OpenAPI document.</summary>
    public bool IsLink { get; init; }

    /// <summary>Whether this route's change must not run concurrently with any other change.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>Whether the route could destroy data if the store is outdated, as it may be during a restore.</summary>
    public bool NeedsCurrentState { get; init; }

    /// <summary>Whether the route reads only the snapshot, so that a manager without a leader can serve it.</summary>
    public bool IsServedWithoutLeader { get; init; }

    /// <summary>The type of the request body, or null if there is no body.</summary>
    public Type? Request { get; init; }

    /// <summary>The type of the response, or null if it is not JSON.</summary>
    public Type? Response { get; init; }

    /// <summary>The status of a successful response that has the type <see cref="Response"/>. With 201, a dry run gets 204.</summary>
    public int SuccessStatus { get; init; } = 200;

    /// <summary>Content type of a successful response.</summary>
    public string ContentType { get; init; } = "application/json";

    /// <exception cref="InvalidOperationException">A route does not declare who may use it.</exception>
    public static void RequireOnAllRoutes(IEndpointRouteBuilder routes)
    {
        var missing = routes
            .DataSources.SelectMany(s => s.Endpoints)
            .Where(e => e.Metadata.GetMetadata<RouteMetadata>() is null)
            .Select(e => e.DisplayName)
            .ToList();
        if (missing.Count > 0)
            throw new InvalidOperationException(
                $"API routes without a {nameof(RouteMetadata)}: {string.Join(", ", missing)}. Add one to each route to define who may use it."
            );
    }
}
