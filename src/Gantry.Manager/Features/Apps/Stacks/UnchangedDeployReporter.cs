using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Answers a deploy that changes nothing. Pure.</summary>
internal static class UnchangedDeployReporter
{
    public static StackChangeOutcome Report(ChangeContext context, Stack stack, DeployCause cause)
    {
        var state = context.Tx.State;
        if (!RepeatsNewestRevision(state, stack, cause))
            return new StackChangeOutcome.Unchanged(stack.Name);

        // An amendment leaves the update of a single service alone, but its caller wants to know whether that runs.
        if (
            cause is DeployCause.Amendment
            && state.GetDeployments(stack.Name).LastOrDefault()
                is { State: DeploymentState.Running, Service: not null } update
        )
            return new StackChangeOutcome.Unchanged(stack.Name) { UnderWay = update.Id };
        return HandleUnchangedStack(context, stack);
    }

    // Another kind of change neither tries a failed release again, nor fails for it.
    private static bool RepeatsNewestRevision(Snapshot state, Stack stack, DeployCause cause) =>
        !stack.IsRolledBack()
        && cause switch
        {
            DeployCause.VariableChange(_, var change) => VariableChanges
                .ListNames(change)
                .Intersect(state.FindNewestRevision(stack.Name)!.ChangedVariables ?? [])
                .Any(),
            DeployCause.Edit => false,
            _ => true,
        };

    // A user who deploys wants to know whether the stack runs: report the last failure, and wait for a deployment in
    // progress.
    private static StackChangeOutcome HandleUnchangedStack(ChangeContext context, Stack stack)
    {
        var newest = context.FindLatestDeployment(stack.Name, service: null);
        if (newest is { State: DeploymentState.Running })
            return context.ReportUnchanged(
                stack.Name,
                service: null,
                $"{stack.Name} is already up to date; its last deployment is still in progress."
            );
        var state = context.Tx.State;
        var conditions = state
            .GetServices(stack.Name)
            .SelectMany(service => ServiceConditions.Derive(state, service))
            .Where(ServiceConditions.IsDegrading)
            .ToList();
        var problem = DescribeProblem(newest, conditions);
        if (problem is null)
            return new StackChangeOutcome.Unchanged(stack.Name)
            {
                Warnings = conditions.ConvertAll(condition =>
                    $"{condition.Subject} is degraded: {condition.Message} {condition.Fix}"
                ),
            };

        // Retry services that were given up: the cause may have been outside the file.
        foreach (var service in context.Tx.State.GetServices(stack.Name).ToList())
            context.Tx.Put(service with { HaltedRevision = null, HaltReason = null, UpdatedAt = context.Now });

        var deployment = context.Begin(DeploymentTrigger.Deploy, stack.Name, null, stack.Revision, stack.Revision);
        context.RecordEvent(
            EventType.StackDeployed,
            $"{context.Actor} deployed revision {stack.Revision} of stack {stack.Name} again.",
            stack.Name
        );
        return new StackChangeOutcome.DeploymentStarted(stack.Name, deployment.Id)
        {
            Warnings = [$"{stack.Name} has not changed since {problem}"],
        };
    }

    private static string? DescribeProblem(Deployment? newest, List<Condition> conditions)
    {
        if (newest is { State: DeploymentState.Failed })
            return $"its last deployment, which failed: {newest.Reason}";
        var degraded = conditions.Find(condition =>
            condition.Type is ConditionType.ServiceDegraded or ConditionType.CrashLoop
            && condition.Reason != ConditionReason.NodeIsolated
        );
        return degraded is null ? null : $"its last deployment, but {degraded.Subject} is degraded: {degraded.Message}";
    }
}
