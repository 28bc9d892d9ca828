using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Converts a stack to its API representation. Pure.</summary>
internal static class StackItemMapper
{
    public static StackItem ToItem(Snapshot state, Stack stack)
    {
        var (services, desired, inService, crashLooping, isHealthy) = (0, 0, 0, 0, stack.Failure is null);
        foreach (
            var service in state
                .GetServices(stack.Name)
                .Where(s => !JobRunQueries.IsFinishedCommand(state, s) && !ClusterBuild.IsJob(s))
        )
        {
            var count = ReplicaCounts.FromService(state, service);
            services++;
            desired += count.Wanted;
            inService += count.InService;
            crashLooping += count.CrashLooping;
            isHealthy &= !ServiceConditions.Derive(state, service, count).Exists(ServiceConditions.IsDegrading);
        }

        var newest = state.GetDeployments(stack.Name).LastOrDefault();
        return new StackItem(
            stack.Name,
            FindStateBeforeFirstDeploy(state, stack) ?? GetState(stack, newest, crashLooping > 0, isHealthy),
            stack.Revision,
            services,
            desired,
            inService,
            stack.CreatedAt,
            stack.UpdatedAt,
            stack.UpdatedBy,
            newest?.Id.ToString()
        )
        {
            Labels = stack.Labels.UnionBy(GetCommonLabels(state, stack), label => label.Key).ToDictionary(),
            KeptServices = state.FindStackRevision(stack.Name, stack.Revision)?.KeptServices,
            FileAnswers = state.FindByName<StoredFileAnswers>(stack.Name)?.Answers,
        };
    }

    private static IEnumerable<KeyValuePair<string, string>> GetCommonLabels(Snapshot state, Stack stack)
    {
        List<Service> services = [.. state.GetServices(stack.Name).Where(s => s.OneOffOf is null)];
        return services
            .Take(1)
            .SelectMany(first => first.Spec.Labels)
            .Where(label => services.TrueForAll(s => s.Spec.Labels.Contains(label)));
    }

    /// <summary>Lists the revisions, newest first.</summary>
    public static IEnumerable<StackRevisionItem> ListRevisions(Snapshot state, string stack)
    {
        var current = state.FindRunningRevision(stack)?.Number;
        var deployments = state
            .GetDeployments(stack)
            .Where(d => d is { Service: null, Kind: DeploymentTrigger.Deploy or DeploymentTrigger.Rollback })
            .ToLookup(d => d.ToRevision);
        return state
            .GetRevisions(stack)
            .Reverse()
            .Select(revision =>
            {
                var last = deployments[revision.Number].LastOrDefault();
                return new StackRevisionItem(
                    revision.Number,
                    revision.Number == current,
                    revision.CreatedAt,
                    revision.CreatedBy,
                    last?.State,
                    last?.FormatMessage(),
                    last?.Reason
                );
            });
    }

    // Such a stack has no services, so it must not count as running.
    private static string? FindStateBeforeFirstDeploy(Snapshot state, Stack stack)
    {
        if (stack is not { Revision: 0, IsStopped: false } || state.FindByName<GitSource>(stack.Name) is not { } source)
            return null;
        return source is { Refusal: null, FetchFailure: null } ? "updating" : "degraded";
    }

    private static string GetState(Stack stack, Deployment? newest, bool isCrashLooping, bool isHealthy)
    {
        if (stack.IsRemoved)
            return "removing";
        if (stack.IsStopped)
            return stack.IsDown ? "down" : "stopped";
        if (newest is { State: DeploymentState.Running, LiveAt: null })
            return "updating";
        if (isCrashLooping)
            return ServiceTask.CrashLoop;
        return isHealthy ? "running" : "degraded";
    }
}
