using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Observe.Conditions;

/// <summary>The API route that lists what is wrong.</summary>
internal sealed class ConditionRoutes(StateStore store, ConditionReader conditions) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapStream(
            ClusterApi.ListConditions,
            new RouteMetadata(AccessLevel.Read, "Returns what is wrong in the cluster, or in the caller's stacks.")
            {
                ForStacks = StackScopedRoleAccess.Filtered,
                IsServedWithoutLeader = true,
            },
            (http, ct) =>
                http.Response.WriteAsJsonAsync(
                    List(store.Current, http.Caller),
                    ApiJsonContext.Default.ListResponseCondition,
                    cancellationToken: ct
                )
        );

    private ListResponse<Condition> List(Snapshot state, Caller caller) =>
        new(conditions.ReadFor(state, caller), $"{state.Revision}");
}
