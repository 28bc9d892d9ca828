using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Masking;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>The API route that answers who has changed what.</summary>
internal sealed class ActivityRoutes(StateStore store, ActivityLog log) : IApiRoutes
{
    private const int DefaultLimit = 50;
    private const int MaxLimit = 10_000;

    /// <summary>The beginnings of the types that tell who has access, and from where.</summary>
    private static readonly string[] AdminTypes =
    [
        "audit.",
        "backup.downloaded",
        "backup.key_",
        "credential.",
        "group.",
        "join_token.",
        "node.refused",
        "request.refused",
        "resource.credentials_read",
        "user.",
    ];

    private readonly ActivityItemMapper _mapper = new();

    public void Map(ApiRouteTable routes) =>
        routes.MapRead(
            AccessLevel.Read,
            StackScopedRoleAccess.Filtered,
            EventApi.ListActivity,
            "Returns what users and commits did, newest first, with what each has changed.",
            ListAsync,
            ("q", "Only return items that have each of these words in their actor, token, message or difference."),
            ("stack", "Only return items of this stack."),
            ("before", "Only return items that are older than the one with this ID."),
            ("limit", $"Maximum number of items to return ({DefaultLimit} by default, at most {MaxLimit}).")
        );

    private async Task<ListResponse<ActivityItem>> ListAsync(HttpContext http, CancellationToken ct)
    {
        var (state, caller, stack) = (store.Current, http.Caller, http.GetQueryText("stack"));
        var isAdmin = caller is { Access: >= AccessLevel.Admin, Stack: null };
        var limit = http.GetQueryNumber("limit", MaxLimit) ?? DefaultLimit;
        var words = http.GetQueryText("q")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

        var entries = await log.ReadAsync(state, ParseBefore(http), includesArchives: isAdmin, ct);
        var items = entries
            .Where(entry => caller.CanSee(entry.Event.Stack) && (stack is null || entry.Event.Stack == stack))
            .Where(entry => isAdmin || !IsForAdmins(entry.Event))
            .Select(entry => _mapper.ToItem(state, entry));

        // A hit in a masked text would confirm a guess of the hidden value.
        var masker = http.Features.Get<JsonMasker>();
        if (words.Length > 0)
            items = items.Where(item => Matches(masker?.Mask(item) ?? item, words));

        return new([.. items.Take(limit)], $"{state.Revision}");
    }

    private static ActivityId? ParseBefore(HttpContext http) =>
        http.GetQueryText("before") is { Length: > 0 } text
            ? ActivityId.TryParse(text)
                ?? throw ApiProblemFactory.CreateInvalidRequest(
                    $"'before' must be the ID of an item, but it is '{text}'."
                )
            : null;

    private static bool IsForAdmins(ClusterEvent happened) =>
        Array.Exists(AdminTypes, type => happened.Type.StartsWith(type, StringComparison.Ordinal));

    private static bool Matches(ActivityItem item, string[] words)
    {
        var text = string.Join('\n', [item.Actor, item.Token, item.Message, .. item.Difference]);
        return Array.TrueForAll(words, word => text.Contains(word, StringComparison.OrdinalIgnoreCase));
    }
}
