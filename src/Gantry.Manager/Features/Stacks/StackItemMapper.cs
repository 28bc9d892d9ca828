using Gantry.Manager.Features.Services;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>Converts a stack to its API representation. Pure.</summary>
internal static class StackItemMapper
{
    public static StackItem Of(Snapshot state, Stack stack)
    {
        var (services, wanted, inService, crashLooping, isHealthy) = (0, 0, 0, 0, true);
        foreach (var service in state.ServicesOf(stack.Name).Where(s => !JobRunQueries.IsFinishedCommand(state, s)))
        {
            var count = ReplicaCounts.Of(state, service);
            services++;
            wanted += count.Wanted;
            inService += count.InService;
            crashLooping += count.CrashLooping;
            isHealthy &= !(service is { Spec.Mode.IsJob: true, OneOffOf: null } && JobRunQueries.Newest(state, service) is { State: JobRunState.Failed }
                && JobRunQueries.Deciding(state, service) is not { Trigger: JobTrigger.Rollback });
            isHealthy &= count.InService >= count.Wanted && !service.IsHalted && ConflictingPortDetector.ReasonOf(state, service) is null;
        }

        var newest = state.DeploymentsOf(stack.Name).LastOrDefault();
        return new StackItem(
            stack.Name,
            StateOf(stack, newest, crashLooping > 0, isHealthy),
            stack.Revision,
            services,
            wanted,
            inService,
            stack.CreatedAt,
            stack.UpdatedAt,
            stack.UpdatedBy,
            newest?.Id.ToString());
    }

    /// <summary>Newest first.</summary>
    public static IEnumerable<StackRevisionItem> RevisionsOf(Snapshot state, string stack)
    {
        var current = state.FindStack(stack)?.Revision;
        var deployments = state.DeploymentsOf(stack).Where(d => d is { Service: null, Kind: DeploymentTrigger.Deploy or DeploymentTrigger.Rollback }).ToLookup(d => d.ToRevision);
        return state.RevisionsOf(stack).Reverse().Select(revision =>
        {
            var last = deployments[revision.Number].LastOrDefault();
            return new StackRevisionItem(revision.Number, revision.Number == current, revision.CreatedAt, revision.CreatedBy, last?.State, last?.Message, last?.Reason);
        });
    }

    private static string StateOf(Stack stack, Deployment? newest, bool isCrashLooping, bool isHealthy)
    {
        if (stack.IsRemoved)
            return "removing";
        if (stack.IsStopped)
            return "stopped";
        if (newest is { State: DeploymentState.Running })
            return "updating";
        if (isCrashLooping)
            return ServiceTask.CrashLoop;
        return isHealthy ? "running" : "degraded";
    }
}
