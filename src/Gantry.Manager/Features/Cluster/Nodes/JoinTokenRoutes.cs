using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>The API routes for join tokens.</summary>
internal sealed class JoinTokenRoutes(
    StateStore store,
    Func<IReadOnlyList<string>> managers,
    TimeProvider time,
    JoinTokenOperations joinTokens
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            NodeApi.ListJoinTokens,
            "Returns all join tokens, without the text that machines need to join.",
            _ => NodeLists.CreateJoinTokenList(time)
        );
        routes.MapMutation(
            NodeApi.CreateJoinToken,
            new RouteMetadata(
                AccessLevel.Admin,
                "Creates a join token. The complete token is only included in this response."
            ),
            CreateAsync
        );
        routes.MapMutation(
            NodeApi.RevokeJoinToken,
            new RouteMetadata(
                AccessLevel.Admin,
                "Revokes a join token. Machines that have already joined stay in the cluster."
            ),
            RevokeAsync
        );
    }

    private async Task<NewJoinToken> CreateAsync(MutatingApiRequest<CreateJoinTokenRequest> request)
    {
        var (token, text) = await joinTokens.CreateAsync(
            request.ReadBody(),
            GetPrecondition(request),
            request.Context,
            request.Aborted
        );
        request.Announce(
            ChangeReview.Harmless(
                $"The token lets {Wording.Count(token.UsesLeft, "machine")} join as {(token.Role == NodeRole.Manager ? "manager" : "worker")}, within {Wording.Count((int)(token.ExpiresAt - token.CreatedAt).TotalMinutes, "minute")}."
            )
        );
        return new NewJoinToken(JoinTokenItemMapper.ToItem(token, time.GetUtcNow()), text.ToString(), managers());
    }

    private async Task<JoinTokenItem> RevokeAsync(MutatingApiRequest request)
    {
        var id = store.Current.ResolveJoinToken(request.Http.GetRouteText("joinToken")).Id;
        var token = await joinTokens.RevokeAsync(id, GetPrecondition(request), request.Context, request.Aborted);
        request.Announce(
            ChangeReview.Disruptive(
                $"No further machine can join with the token {id.Value.Shown}. Those that have joined stay."
            )
        );
        return JoinTokenItemMapper.ToItem(token, time.GetUtcNow());
    }

    private static JoinTokenEtagPrecondition GetPrecondition(MutatingApiRequest request) =>
        new(request.GetExpectedRevision("join token"));
}
