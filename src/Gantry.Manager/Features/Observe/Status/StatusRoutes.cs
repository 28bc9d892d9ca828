using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Stacks;
using Gantry.Model.Users;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Usage;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Observe.Status;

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
                    ("q", "Only return stacks that have each of these words in their name or their state."),
                    ("limit", "Maximum number of stacks to return. The conditions are those of all stacks anyway."),
                ],
                Problems = [404],
            },
            (http, _) => ApiRouteTable.WriteAsync(http, Read(store.Current, http))
        );
    }

    private StatusReport Read(Snapshot state, HttpContext http)
    {
        var (name, caller, now) = (http.GetQueryText("stack"), http.Caller, time.GetUtcNow());
        var words = http.GetQueryText("q")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var limit = http.GetQueryNumber("limit", int.MaxValue) ?? int.MaxValue;

        var stacks = ListStacks(state, name, caller);
        var matches = stacks.FindAll(stack => StackStatusMapper.Matches(state, stack, words));
        var derived = conditions
            .ReadFor(state, caller)
            .FindAll(condition => name is null || (condition.Stack ?? name) == name);
        var problems = StatusConditions.Complete(state, stacks, derived, caller);
        var seesCluster = caller is { Access: >= AccessLevel.Read, Stack: null };
        var report = new StatusReport(Describe(state, [.. matches.Take(limit)], now), problems)
        {
            StackCount = matches.Count,
            UnsavedVolumes = VolumeItemMapper.ListUnsaved(state, stacks.Where(stack => stack.Preview is null)),
            Risks = seesCluster ? RiskFinder.Find(state) : [],
            TokenExpiresAt = FindNearExpiry(state, caller, now),
        };
        return report with { Summary = Summarize(state, stacks, report, countsNodes: seesCluster && name is null) };
    }

    private static List<Stack> ListStacks(Snapshot state, string? name, Caller caller) =>
        name is null
            ?
            [
                .. state
                    .Stacks.Where(stack => caller.CanSee(stack.Name))
                    .OrderBy(stack => stack.Preview?.Parent ?? stack.Name, StringComparer.Ordinal)
                    .ThenBy(stack => stack.Preview is not null),
            ]
            : [state.ResolveStack(name), .. state.GetPreviews(name).Where(stack => caller.CanSee(stack.Name))];

    private List<StackStatus> Describe(Snapshot state, List<Stack> stacks, DateTimeOffset now)
    {
        if (stacks is [])
            return [];

        var volumes = VolumeItemMapper
            .GetOfStacks(state, [.. stacks.Select(stack => stack.Name)])
            .ToLookup(volume => volume.Stack);
        var backups = BackupPlan.FindForServices(state, includesUnused: true).ToList();
        var plans = backups.ToLookup(plan => plan.Stack);
        var saved = backups
            .Where(plan => plan.Schedule != BackupSettings.Off)
            .SelectMany(plan => MountCoverage.GetSaved(plan.Service!, plan.Policy!))
            .ToHashSet();
        return stacks.ConvertAll(stack =>
            StackStatusMapper.ToStatus(state, stack, [.. volumes[stack.Name]], [.. plans[stack.Name]], now) with
            {
                Requests = SumRequests(state, stack.Name),
                NotSaved = StackStatusMapper.ListNotSaved(state, stack, saved),
            }
        );
    }

    private static string Summarize(Snapshot state, List<Stack> stacks, StatusReport report, bool countsNodes)
    {
        var verdict = report.Conditions.Count switch
        {
            0 => report.UnsavedVolumes.Count == 0 ? "All is well" : "Nothing fails",
            1 => "1 problem needs attention",
            var count => $"{count} problems need attention",
        };
        var tasks = stacks
            .SelectMany(stack => state.GetServices(stack.Name))
            .Sum(service => ReplicaCounts.FromService(state, service).InService);
        var nodes = countsNodes ? $", {Wording.Count(state.Nodes.Count(), "node")}" : "";
        return $"{verdict}: {Wording.Count(stacks.Count, "stack")}, {Wording.Count(tasks, "task")}{nodes}.";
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
