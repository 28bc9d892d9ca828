using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Nodes;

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
        routes.MapList("/v1/join-tokens", "Returns all join tokens, without the text that machines need to join.", _ =>
            NodeLists.CreateJoinTokenList(time)
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/join-tokens",
            new RouteMetadata(
                AccessLevel.Admin,
                "Creates a join token. The complete token is only included in this response."
            )
            {
                Request = typeof(CreateJoinTokenRequest),
                Response = typeof(NewJoinToken),
            },
            request => CreateAsync(request)
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/join-tokens/{joinToken}",
            new RouteMetadata(
                AccessLevel.Admin,
                "Revokes a join token. Machines that have already joined stay in the cluster."
            )
            {
                Response = typeof(JoinTokenItem),
            },
            request => RevokeAsync(request)
        );
    }

    private async Task<ApiResponse> CreateAsync(MutatingApiRequest request)
    {
        var (token, text) = ChangeResponseMapper.GetResultOrThrow(
            await joinTokens.CreateAsync(
                request.Read(ApiJsonContext.Default.CreateJoinTokenRequest),
                GetPrecondition(request),
                request.Actor,
                request.IsDryRun,
                request.Aborted
            )
        );
        var created = new NewJoinToken(
            JoinTokenItemMapper.ToItem(token, time.GetUtcNow()),
            text.ToString(),
            managers()
        );
        return ApiResponse.FromJson(created, ApiJsonContext.Default.NewJoinToken);
    }

    private async Task<ApiResponse> RevokeAsync(MutatingApiRequest request)
    {
        var id = store.Current.ResolveJoinToken(request.Http.GetRouteText("joinToken")).Id;
        var token = ChangeResponseMapper.GetResultOrThrow(
            await joinTokens.RevokeAsync(id, GetPrecondition(request), request.Actor, request.IsDryRun, request.Aborted)
        );
        return ApiResponse.FromJson(
            JoinTokenItemMapper.ToItem(token, time.GetUtcNow()),
            ApiJsonContext.Default.JoinTokenItem
        );
    }

    private static JoinTokenEtagPrecondition GetPrecondition(MutatingApiRequest request) =>
        new(request.GetExpectedRevision("join token"));
}
