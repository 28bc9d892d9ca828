using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Status;

/// <summary>Turns the conditions of the cluster into the list of what needs a user's attention. Pure.</summary>
internal static class StatusConditions
{
    /// <summary>Adds what raises no alert, leaves out what each deploy causes, and says where to go on.</summary>
    public static List<Condition> Complete(Snapshot state, List<Stack> stacks, List<Condition> derived, Caller caller)
    {
        var failedReleases = derived
            .Where(condition => condition.Type == ConditionType.ReleaseFailed)
            .Select(condition => condition.Stack)
            .ToHashSet();
        var crashing = derived
            .Where(condition => condition.Type == ConditionType.CrashLoop)
            .Select(condition => condition.Subject)
            .ToHashSet();
        IEnumerable<Condition?> all =
        [
            .. derived
                .Where(condition => !(IsSymptomOfCrashes(condition) && crashing.Contains(condition.Subject)))
                .Select(condition => ApplyDeployment(state, condition)),
            .. stacks
                .Where(stack => !failedReleases.Contains(stack.Name))
                .Select(stack => FindFailedDeployment(state, stack)),
            .. stacks.SelectMany(stack => state.GetServices(stack.Name)).Select(FindAutoscaleProblem),
        ];
        return
        [
            .. all.OfType<Condition>()
                .Select(condition =>
                    condition with
                    {
                        Page = GetPage(state, condition),
                        Action = FindAction(state, condition, caller),
                    }
                ),
        ];
    }

    private static bool IsSymptomOfCrashes(Condition condition) =>
        condition
            is { Type: ConditionType.FrequentRestarts }
                or { Type: ConditionType.ServiceDegraded, Reason: ConditionReason.TasksNotReady };

    /// <returns>Null for tasks that a running deployment is still starting.</returns>
    private static Condition? ApplyDeployment(Snapshot state, Condition condition)
    {
        if (
            condition
            is not { Type: ConditionType.ServiceDegraded, Reason: ConditionReason.TasksNotReady, Stack: { } stack }
        )
            return condition;

        var service = state.GetServices(stack).First(candidate => candidate.FullName == condition.Subject);
        return ServiceItemMapper.ToItem(state, service).Blocked is { } reason
            ? condition with
            {
                Message = reason,
            }
            : null;
    }

    private static Condition? FindFailedDeployment(Snapshot state, Stack stack)
    {
        var last = state.GetDeployments(stack.Name).LastOrDefault();
        if (last is not { State: DeploymentState.Failed } || last.CreatedAt < stack.CreatedAt)
            return null;

        return new Condition(
            Condition.OfStack,
            stack.Name,
            ConditionType.ReleaseFailed,
            ConditionReason.Failed,
            last.Reason ?? "Its last deployment failed.",
            $"For details: gantry deployment inspect {last.Id}"
        )
        {
            Stack = stack.Name,
            Since = last.FinishedAt,
        };
    }

    private static Condition? FindAutoscaleProblem(Service service) =>
        service is { IsRemoved: false, IsStopped: false } && service.FindAutoscaleProblem() is { } problem
            ? ServiceConditions.Create(
                service,
                ConditionType.AutoscaleOff,
                ConditionReason.NotDeclared,
                problem,
                service.UpdatedAt
            )
            : null;

    private static string GetPage(Snapshot state, Condition condition) =>
        condition.Type switch
        {
            ConditionType.BackupFailed
            or ConditionType.BackupShrunk
            or ConditionType.BackupsOff
            or ConditionType.DrillFailed
            or ConditionType.RestorePending => "backups",
            ConditionType.StandbyBehind or ConditionType.DataNotRestored => $"stacks/{condition.Stack}?tab=data",
            ConditionType.JobFailed or ConditionType.JobStalled => $"jobs?job={condition.Subject}",
            ConditionType.ImageOutdated => $"stacks/{condition.Stack}",
            ConditionType.ReleaseFailed => GetReleasePage(state, condition.Stack!),
            _ => GetSubjectPage(condition),
        };

    private static string GetReleasePage(Snapshot state, string stack) =>
        state.GetDeployments(stack).LastOrDefault(deployment => deployment.State == DeploymentState.Failed)
            is { } failed
            ? $"deployments/{failed.Id}"
            : $"stacks/{stack}?tab=releases";

    private static string GetSubjectPage(Condition condition) =>
        condition.Kind switch
        {
            Condition.OfNode => $"nodes/{condition.Subject}",
            Condition.OfService => $"services/{condition.Subject}",
            Condition.OfStack => $"stacks/{condition.Stack}",
            Condition.OfVolume => condition.Stack is null ? "volumes" : $"stacks/{condition.Stack}?tab=data",
            Condition.OfResource => "provisioning",
            Condition.OfCertificate => "ingress",
            Condition.OfToken => "settings?tab=tokens",
            _ => "managers",
        };

    private static NextAction? FindAction(Snapshot state, Condition condition, Caller caller)
    {
        if (condition.Stack is not { } stack || caller.GetAccessLevel(stack) < AccessLevel.Write)
            return null;

        var isOperator = caller is { Access: >= AccessLevel.Operate, Stack: null };
        if (
            condition.Reason == ConditionReason.Unschedulable
            && isOperator
            && FindCordonedNode(state, stack) is { } node
        )
            return NodeApi
                .Update.Bind(node.Name, new NodeUpdateRequest(NodeAvailability.Active))
                .ToAction($"Uncordon {node.Name}");

        return condition.Type switch
        {
            ConditionType.CrashLoop or ConditionType.RequestsFailing when CanRollBack(state, stack) => StackApi
                .RollBack.Bind(stack)
                .ToAction($"Roll {stack} back"),
            ConditionType.JobFailed => JobApi.Run.Bind(condition.Subject).ToAction("Run again"),
            ConditionType.BackupFailed when isOperator => BackupApi
                .Run.Bind(new RunBackupRequest(condition.Subject, NoPin: true))
                .ToAction("Back up now"),
            _ => null,
        };
    }

    /// <returns>A node that takes no tasks, if it has data of the stack or no other node takes any.</returns>
    private static Node? FindCordonedNode(Snapshot state, string stack) =>
        state.Nodes.FirstOrDefault(node =>
            node is { State: NodeState.Ready, Availability: not NodeAvailability.Active, HasNoWorker: false }
            && (
                !state.Nodes.Any(other => other.TakesTasks)
                || state.Volumes.Any(volume => volume.Stack == stack && volume.FindHome(node.Id) is not null)
            )
        );

    // A stack that has returned by itself already runs the revision that a rollback would choose.
    private static bool CanRollBack(Snapshot state, string name) =>
        state.FindStack(name) is { } stack
        && !stack.IsRolledBack()
        && state
            .GetDeployments(name)
            .Any(deployment =>
                deployment.State == DeploymentState.Succeeded
                && deployment.ToRevision < stack.Revision
                && deployment.CreatedAt >= stack.CreatedAt
            );
}
