using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Conditions;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Status;

/// <summary>The API route behind <c>gantry status</c>.</summary>
internal sealed class StatusRoutes(
    StateStore store,
    ConditionReader conditions,
    NodeResourceUsageCache usages,
    TimeProvider time
) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapStream(
            StackApi.GetStatus,
            new RouteMetadata(
                AccessLevel.Read,
                "Returns the services, URLs, last release and last backup of each stack, and what is wrong."
            )
            {
                ForStacks = StackScopedRoleAccess.Filtered,
                IsServedWithoutLeader = true,
                Query = [("stack", "Only return this stack, and the problems that it or the whole cluster has.")],
                Problems = [404],
            },
            (http, _) => ApiRouteTable.WriteAsync(http, Read(store.Current, http.GetQueryText("stack"), http.Caller))
        );

    private StatusReport Read(Snapshot state, string? name, Caller caller)
    {
        var stacks = name is null ? state.Stacks.Where(stack => caller.CanSee(stack.Name)) : [state.ResolveStack(name)];
        var volumes = VolumeItemMapper.GetAll(state).ToLookup(volume => volume.Stack);
        return new StatusReport(
            [
                .. stacks.Select(stack =>
                    StackStatusMapper.ToStatus(state, stack, [.. volumes[stack.Name]], time.GetUtcNow()) with
                    {
                        Requests = SumRequests(state, stack.Name),
                    }
                ),
            ],
            conditions.ReadFor(state, caller).FindAll(condition => name is null || (condition.Stack ?? name) == name)
        );
    }

    private RequestPoint? SumRequests(Snapshot state, string stack) =>
        RequestPoint.Sum([
            .. state
                .GetServices(stack)
                .Select(service => usages.History.FindRequestsOfLastMinute(service.Id))
                .OfType<RequestPoint>(),
        ]);
}
