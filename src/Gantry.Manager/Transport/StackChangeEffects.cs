using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Transport;

/// <summary>Says in sentences what the deployment of a dry run would do. Pure.</summary>
internal static class StackChangeEffects
{
    /// <param name="deployment">The one that the change has begun.</param>
    public static IEnumerable<string> List(TriedChange tried, Deployment deployment, StackChangePlan plan)
    {
        var effects = deployment.Kind switch
        {
            DeploymentTrigger.Scale => [DescribeScaling(tried.Before, deployment)],
            DeploymentTrigger.Restart => [DescribeRestart(deployment, plan)],
            DeploymentTrigger.Stop => DescribeStop(tried, plan),
            DeploymentTrigger.Start => [Wording.Describe(ListChanged(plan), "starts", "start")],
            DeploymentTrigger.Remove => DescribePlan(plan),
            DeploymentTrigger.Deploy or DeploymentTrigger.Update when tried.After.FindStack(plan.Stack)!.IsStopped =>
            [
                $"{plan.Stack} stays stopped, and has the change when it starts.",
            ],
            DeploymentTrigger.Deploy
            or DeploymentTrigger.Update
            or DeploymentTrigger.Rollback
            or DeploymentTrigger.Unrecognized
            or _ =>
            [
                DescribeRollback(tried.After, deployment),
                .. DescribePlan(plan),
                DescribeLastRelease(tried, deployment),
            ],
        };
        return effects.OfType<string>().DefaultIfEmpty($"No service of {plan.Stack} changes.");
    }

    /// <summary>Lists the services for which the release before this deployment is held up.</summary>
    public static List<string> ListWaitingServices(Snapshot before, Deployment deployment) =>
        FindLastRelease(before, deployment) is { State: DeploymentState.Running } last
            ? [.. last.Services.Where(service => service.Blocked is not null).Select(service => service.Service)]
            : [];

    private static string DescribeScaling(Snapshot before, Deployment deployment)
    {
        var service = before.FindService(deployment.Stack, deployment.Service!)!;
        return deployment.Replicas is > 0 and var replicas
            ? $"{service.FullName} goes from {service.Spec.Replicas} to {Wording.Count(replicas, "replica")}."
            : $"{service.FullName} stops, and answers no requests until it gets a replica again.";
    }

    private static string DescribeRestart(Deployment deployment, StackChangePlan plan)
    {
        var tasks = plan
            .Services.Where(service => service.Service == deployment.Service)
            .Sum(service => service.Tasks.Count);
        var name = $"{deployment.Stack}_{deployment.Service}";
        return tasks == 0
            ? $"{name} has no task to restart."
            : $"{name} restarts: {Wording.Count(tasks, "task")} {Wording.Choose(tasks, "is", "are")} replaced.";
    }

    private static string?[] DescribeStop(TriedChange tried, StackChangePlan plan)
    {
        var isDown = tried.After.FindStack(plan.Stack) is { IsDown: true };
        return
        [
            Wording.Describe(ListChanged(plan), "stops", "stop"),
            isDown
                ? $"Other stacks can take the ports and routes of {plan.Stack}. Its volumes, secrets, variables and history stay."
                : "Nothing is removed.",
        ];
    }

    private static string? DescribeRollback(Snapshot after, Deployment deployment)
    {
        if (deployment.Kind != DeploymentTrigger.Rollback)
            return null;
        return deployment.Service is { } service
            ? $"{deployment.Stack}_{service} returns to its earlier version, until the next deploy."
            : $"{deployment.Stack} returns to revision {after.FindNewestRevision(deployment.Stack)!.RollbackTo}.";
    }

    private static string?[] DescribePlan(StackChangePlan plan) =>
        [
            Wording.Enumerate(
                "The data of these volumes is deleted",
                [.. plan.Volumes.Where(volume => volume.Kind == PlannedChangeType.Remove).Select(volume => volume.Name)]
            ),
            Wording.Describe(ListServices(plan, PlannedChangeType.Remove), "is removed", "are removed"),
            Wording.Enumerate("These are no longer served", plan.RemovedEndpoints ?? []),
            Wording.Describe(
                ListServices(plan, PlannedChangeType.Replace),
                "gets new containers",
                "get new containers"
            ),
            Wording.Describe(ListServices(plan, PlannedChangeType.Create), "is created", "are created"),
            Wording.Describe(
                ListServices(plan, PlannedChangeType.Update),
                "is updated in place",
                "are updated in place"
            ),
        ];

    private static string? DescribeLastRelease(TriedChange tried, Deployment deployment)
    {
        if (FindLastRelease(tried.Before, deployment) is not { } last)
            return null;
        var subject = $"The release of revision {last.ToRevision}";
        var isAmendment = tried.After.FindNewestRevision(deployment.Stack) is { IsAmendment: true };
        if (ListWaitingServices(tried.Before, deployment) is [_, ..] waiting)
            return $"{subject} still waits for {Wording.List(waiting)}. "
                + (
                    isAmendment
                        ? "This change is deployed together with it, and is undone with it if it fails."
                        : "This change takes its place."
                );
        if (last.State != DeploymentState.Failed || !isAmendment)
            return null;
        return tried.Before.FindStack(deployment.Stack)!.IsRolledBack()
            ? $"{subject} has failed, and was rolled back. This change starts from what runs now."
            : $"{subject} has failed, and was not rolled back. This change starts from it.";
    }

    /// <returns>Null also if the deployment is no release, or the stack is new.</returns>
    private static Deployment? FindLastRelease(Snapshot before, Deployment deployment) =>
        deployment.Kind == DeploymentTrigger.Deploy && before.FindStack(deployment.Stack) is { } stack
            ? before
                .GetDeployments(stack.Name)
                .LastOrDefault(earlier =>
                    earlier is { Service: null, Kind: DeploymentTrigger.Deploy or DeploymentTrigger.Rollback }
                    && earlier.CreatedAt >= stack.CreatedAt
                )
            : null;

    private static List<string> ListChanged(StackChangePlan plan) => ListServices(plan, PlannedChangeType.Update);

    private static List<string> ListServices(StackChangePlan plan, PlannedChangeType kind) =>
        [.. plan.Services.Where(service => service.Kind == kind).Select(service => $"{plan.Stack}_{service.Service}")];
}
