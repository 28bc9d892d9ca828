using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Deployments;

/// <summary>Tells how far a deployment has come, and what to do if it is stuck or has failed. Pure.</summary>
internal static class DeploymentProgressMapper
{
    /// <param name="isAborted">Whether the reader has aborted it, and so waits for the earlier version.</param>
    public static ChangeProgress ToProgress(
        Snapshot state,
        Deployment deployment,
        Caller reader,
        bool isAborted = false
    )
    {
        while (!isAborted && FindHeir(state, deployment) is { } heir)
            deployment = heir;
        var progress = (isAborted ? FindAbortProgress(state, deployment) : null) ?? Describe(state, deployment);
        progress = progress with { Page = $"deployments/{deployment.Id}" };

        // The reasons quote containers, and only the deployment itself can be masked for a viewer.
        return reader.GetAccessLevel(deployment.Stack) >= AccessLevel.Write
            ? progress
            : progress with
            {
                Problems = [],
                NextStep = null,
            };
    }

    private static ChangeProgress Describe(Snapshot state, Deployment deployment) =>
        deployment.State switch
        {
            DeploymentState.Running => new(ChangeProgressState.Running, DescribeRunning(deployment))
            {
                Problems = [.. ListObstacles(deployment)],
                NextStep = FindWayOn(deployment),
            },
            DeploymentState.Succeeded => new(ChangeProgressState.Succeeded, DescribeSuccess(deployment))
            {
                Problems = [.. ListObstacles(deployment), .. deployment.EngineWarnings],
            },
            DeploymentState.Superseded => new(
                ChangeProgressState.Failed,
                $"Another change of {GetSubject(deployment)} has taken the place of this one."
            ),
            DeploymentState.Failed or DeploymentState.Unrecognized or _ => new(
                ChangeProgressState.Failed,
                DescribeFailure(state, deployment)
            )
            {
                Problems = [.. ListReasons(deployment).Distinct()],
                NextStep = FindRemedy(state, deployment),
            },
        };

    /// <summary>Returns the deployment that has superseded this one and carries its change on; otherwise null.</summary>
    private static Deployment? FindHeir(Snapshot state, Deployment deployment)
    {
        if (deployment.State != DeploymentState.Superseded)
            return null;
        var next = state
            .GetDeployments(deployment.Stack)
            .SkipWhile(other => other.Id != deployment.Id)
            .Skip(1)
            .FirstOrDefault(other => other.Service is null || other.Service == deployment.Service);
        if (next?.Kind != deployment.Kind)
            return null;
        var isAmendment =
            next.Kind == DeploymentTrigger.Deploy
            && state.FindStackRevision(next.Stack, next.ToRevision) is { IsAmendment: true };
        return isAmendment || next.Kind == DeploymentTrigger.Scale ? next : null;
    }

    /// <returns>Null if the deployment has ended otherwise than the abort was meant to end it.</returns>
    private static ChangeProgress? FindAbortProgress(Snapshot state, Deployment deployment)
    {
        var subject = GetSubject(deployment);
        if (deployment.State == DeploymentState.Running)
            return new(ChangeProgressState.Running, $"{subject} returns to its earlier version.");
        var isBack = state
            .GetServices(deployment.Stack)
            .Where(service => service.Name == (deployment.Service ?? service.Name))
            .All(service => !service.IsHalted);
        return deployment is { State: DeploymentState.Failed, KeptChanges: [] } && isBack
            ? new(ChangeProgressState.Succeeded, $"{subject} is back at its earlier version.")
            : null;
    }

    private static string DescribeRunning(Deployment deployment)
    {
        var subject = GetSubject(deployment);
        if (deployment.NeedsUser)
            return $"The release of {subject} waits for you.";
        if (deployment.IsWatched())
            return $"The new version of {subject} is live, and is being watched for failures.";
        if (deployment.Kind is DeploymentTrigger.Stop or DeploymentTrigger.Remove)
            return $"{(deployment.Kind == DeploymentTrigger.Stop ? "Stopping" : "Removing")} {subject}.";
        var wanted = deployment.Services.Sum(service => service.Wanted);
        return wanted == 0
            ? $"Updating {subject}."
            : $"Updating {subject}: {deployment.Services.Sum(service => service.Done)} of {Wording.Count(wanted, "task")} ready.";
    }

    private static string DescribeSuccess(Deployment deployment)
    {
        var subject = GetSubject(deployment);
        return deployment.Kind switch
        {
            DeploymentTrigger.Deploy => $"Revision {deployment.ToRevision} of {subject} is deployed.",
            DeploymentTrigger.Scale => $"{subject} has {Wording.Count(deployment.Replicas ?? 0, "replica")}.",
            DeploymentTrigger.Restart => $"{subject} has restarted.",
            DeploymentTrigger.Stop => $"{subject} has stopped.",
            DeploymentTrigger.Start => $"{subject} has started.",
            DeploymentTrigger.Remove => $"{subject} is removed.",
            DeploymentTrigger.Rollback => $"{subject} is rolled back.",
            DeploymentTrigger.Update or DeploymentTrigger.Unrecognized or _ => $"{subject} is updated.",
        };
    }

    private static string DescribeFailure(Snapshot state, Deployment deployment) =>
        $"The change of {GetSubject(deployment)} has failed{(IsUndone(state, deployment) ? ", and was rolled back" : "")}.";

    private static bool IsUndone(Snapshot state, Deployment deployment)
    {
        if (deployment.KeptChanges.Count > 0 || !IsLatest(state, deployment))
            return false;
        return deployment.Service is { } service
            ? deployment.Kind == DeploymentTrigger.Update
                && state.FindService(deployment.Stack, service) is { IsRollingBack: true }
            : deployment.Kind == DeploymentTrigger.Deploy && state.FindStack(deployment.Stack)?.IsRolledBack() is true;
    }

    private static IEnumerable<string> ListObstacles(Deployment deployment) =>
        from service in deployment.Services
        where service.Blocked is not null && service.Service != deployment.FailedService
        select $"{deployment.Stack}_{service.Service}: {service.Blocked}";

    private static IEnumerable<string> ListReasons(Deployment deployment)
    {
        if (deployment.Reason is { } reason)
            yield return reason;
        foreach (var obstacle in ListObstacles(deployment))
            yield return obstacle;
        foreach (var kept in deployment.KeptChanges)
            yield return $"{deployment.Stack}_{kept.Service} {kept.Describe()}";

        // Replicas and restarts mostly fail alike.
        foreach (var failure in deployment.Failures.DistinctBy(failure => (failure.Task.Split('.')[0], failure.Reason)))
            yield return (failure.HealthOutput ?? failure.Output) is [_, ..] output
                ? $"{failure.Task}: {failure.Reason}\n{output}"
                : $"{failure.Task}: {failure.Reason}";
    }

    private static NextStep? FindWayOn(Deployment deployment)
    {
        if (deployment.AllowedActions.Contains(RolloutAction.Resume))
            return NextSteps.ResumeDeployment($"{deployment.Id}");
        return deployment.AllowedActions.Contains(RolloutAction.Promote)
            ? NextSteps.PromoteDeployment($"{deployment.Id}")
            : null;
    }

    private static NextStep? FindRemedy(Snapshot state, Deployment deployment)
    {
        if (!IsLatest(state, deployment) || state.FindStack(deployment.Stack) is not { IsRemoved: false } stack)
            return null;
        if (deployment is not { Kind: DeploymentTrigger.Deploy, Service: null })
            return ShowLogs(deployment);
        if (!IsUndone(state, deployment) && stack.LastWorkingRevision < stack.Revision)
            return NextSteps.RollBackStack(stack.Name);
        var hasOwnFiles = !stack.Origin.IsGenerated && state.FindByName<GitSource>(stack.Name) is null;
        return hasOwnFiles && state.FindNewestRevision(stack.Name)?.ChangedVariables is null
            ? NextSteps.CorrectFiles(stack.Name)
            : ShowLogs(deployment);
    }

    private static NextStep? ShowLogs(Deployment deployment) =>
        (deployment.FailedService ?? deployment.Service) is { } service
            ? NextSteps.ShowLogs($"{deployment.Stack}_{service}")
            : null;

    private static bool IsLatest(Snapshot state, Deployment deployment) =>
        state
            .GetDeployments(deployment.Stack)
            .LastOrDefault(other => other.Service is null || other.Service == deployment.Service)
            ?.Id == deployment.Id;

    private static string GetSubject(Deployment deployment) =>
        deployment.Service is null ? deployment.Stack : $"{deployment.Stack}_{deployment.Service}";
}
