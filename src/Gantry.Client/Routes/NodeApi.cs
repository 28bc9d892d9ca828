using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for nodes and join tokens.</summary>
public static class NodeApi
{
    public static ApiRoute<ListResponse<NodeItem>> List => new(HttpMethod.Get, "/v1/nodes");
    public static ApiRoute<NodeItem> Get => new(HttpMethod.Get, "/v1/nodes/{node}");
    public static ApiRoute<NodeUpdateRequest, NodeItem> Update => new(HttpMethod.Post, "/v1/nodes/{node}/update");
    public static ApiRoute<NodeItem> Remove => new(HttpMethod.Delete, "/v1/nodes/{node}");
    public static ApiRoute<NodeItem> DeclareLost => new(HttpMethod.Post, "/v1/nodes/{node}/declare-lost");
    public static ApiRoute<RebootRequest, NodeOperationItem> Reboot => new(HttpMethod.Post, "/v1/nodes/{node}/reboot");
    public static ApiRoute<ChangeProgress> GetDrainProgress => new(HttpMethod.Get, "/v1/nodes/{node}/drain-progress");

    public static ApiRoute<ChangeProgress> GetRoleProgress => new(HttpMethod.Get, "/v1/nodes/{node}/role-progress");

    public static ApiRoute<DrainPlan> GetDrainPlan => new(HttpMethod.Get, "/v1/nodes/{node}/drain-plan");
    public static ApiRoute<ListResponse<DrainBlockingTask>> ListDrainBlockers =>
        new(HttpMethod.Get, "/v1/nodes/{node}/leaving");
    public static ApiRoute<ListResponse<JoinTokenItem>> ListJoinTokens => new(HttpMethod.Get, "/v1/join-tokens");
    public static ApiRoute<CreateJoinTokenRequest, NewJoinToken> CreateJoinToken =>
        new(HttpMethod.Post, "/v1/join-tokens");
    public static ApiRoute<JoinTokenItem> RevokeJoinToken => new(HttpMethod.Delete, "/v1/join-tokens/{joinToken}");
}
