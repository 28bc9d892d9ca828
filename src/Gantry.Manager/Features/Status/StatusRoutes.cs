using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Backups;
using Gantry.Manager.Features.Conditions;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.Orchestration.Planning.Conditions;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Users;

namespace Gantry.Manager.Features.Status;

/// <summary>The API routes behind <c>gantry status</c>, and the check of domains.</summary>
internal sealed class StatusRoutes(
    StateStore store,
    ConditionReader conditions,
    NodeResourceUsageCache usages,
    DomainChecker domains,
    TimeProvider time
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            StackApi.CheckDomains,
            "Looks up whether the host names of a stack's routes point at the cluster.",
            (http, ct) =>
                domains.CheckAsync(
                    store.Current,
                    store.Current.ResolveStack(http.GetRouteText("name")).Name,
                    http.Request.Host.Host,
                    ct
                )
        );
        routes.MapStream(
            StackApi.GetStatus,
            new RouteMetadata(
                AccessLevel.Read,
                "Returns the services, URLs, last release and last backup of each stack, and what is wrong."
            )
            {
                ForStacks = StackScopedRoleAccess.Filtered,
                IsServedWithoutLeader = true,
                Query =
                [
                    (
                        "stack",
                        "Only return this stack and its previews, and the problems that it or the whole cluster has."
                    ),
                ],
                Problems = [404],
            },
            (http, _) => ApiRouteTable.WriteAsync(http, Read(store.Current, http.GetQueryText("stack"), http.Caller))
        );
    }

    private StatusReport Read(Snapshot state, string? name, Caller caller)
    {
        var stacks = name is null
            ? state
                .Stacks.Where(stack => caller.CanSee(stack.Name))
                .OrderBy(stack => stack.Preview?.Parent ?? stack.Name, StringComparer.Ordinal)
                .ThenBy(stack => stack.Preview is not null)
            : state.GetPreviews(name).Where(stack => caller.CanSee(stack.Name)).Prepend(state.ResolveStack(name));
        var volumes = VolumeItemMapper.GetAll(state).ToLookup(volume => volume.Stack);
        var backups = BackupPlan.FindForServices(state, includesUnused: true).ToList();
        var now = time.GetUtcNow();
        var plans = backups.ToLookup(plan => plan.Stack);
        var saved = backups
            .Where(plan => plan.Schedule != BackupSettings.Off)
            .SelectMany(plan => MountCoverage.GetSaved(plan.Service!, plan.Policy!))
            .ToHashSet();
        return new StatusReport(
            [
                .. stacks.Select(stack =>
                    StackStatusMapper.ToStatus(state, stack, [.. volumes[stack.Name]], [.. plans[stack.Name]], now) with
                    {
                        Requests = SumRequests(state, stack.Name),
                        NotSaved = StackStatusMapper.ListNotSaved(state, stack, saved),
                    }
                ),
            ],
            conditions.ReadFor(state, caller).FindAll(condition => name is null || (condition.Stack ?? name) == name)
        )
        {
            Risks = caller is { Access: >= AccessLevel.Read, Stack: null } ? RiskFinder.Find(state) : [],
            TokenExpiresAt = FindNearExpiry(state, caller, now),
        };
    }

    private static DateTimeOffset? FindNearExpiry(Snapshot state, Caller caller, DateTimeOffset now) =>
        state.Credentials.FirstOrDefault(credential => credential.Id == caller.Credential)
            is { Purpose: CredentialPurpose.Automation } token
        && ClusterConditions.GetWarningTime(token.CreatedAt, token.ExpiresAt) < now
            ? token.ExpiresAt
            : null;

    private RequestPoint? SumRequests(Snapshot state, string stack) =>
        RequestPoint.Sum([
            .. state
                .GetServices(stack)
                .Select(service => usages.History.FindRequestsOfLastMinute(service.Id))
                .OfType<RequestPoint>(),
        ]);
}
