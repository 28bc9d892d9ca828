using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>Text for a deployment's state, the same on terminals and in logs.</summary>
internal static class DeploymentStateFormatter
{
    /// <summary>Formats the progress, for example <c>2/3 running, 1 old: waits for …</c>.</summary>
    public static string FormatProgress(ServiceDeploymentProgress service)
    {
        if (FormatFinalState(service) is { } end)
            return end;
        var blocked = service is { Blocked: { } reason, State: not DeploymentState.Succeeded } ? $": {reason}" : "";
        return $"{service.Done}/{service.Wanted} {FormatStateAndLosses(service)}{blocked}";
    }

    /// <returns>
    /// For a service that should have no tasks: its state, because there is nothing to count. Otherwise null.
    /// </returns>
    public static string? FormatFinalState(ServiceDeploymentProgress service) =>
        (service.Wanted, service.State) switch
        {
            _ when service.IsScheduled => "scheduled",
            (0, DeploymentState.Running) => "stopping",
            (0, DeploymentState.Succeeded) => "stopped",
            _ => null,
        };

    /// <summary>Formats the state and failures, for example <c>failed, 2 old still running, 1 failure</c>.</summary>
    public static string FormatStateAndLosses(ServiceDeploymentProgress service)
    {
        var old = service.Old > 0 ? $", {service.Old} old still running" : "";
        var failures = service.Failures switch
        {
            0 => "",
            1 => ", 1 failure",
            _ => $", {service.Failures} failures",
        };
        return FormatState(service.State) + old + failures;
    }

    public static string FormatState(DeploymentState state) =>
        state switch
        {
            DeploymentState.Running => "in progress",
            DeploymentState.Succeeded => "done",
            DeploymentState.Failed => "failed",
            DeploymentState.Superseded => "superseded",
            DeploymentState.Unrecognized => "unknown",
            _ => throw new InvalidOperationException($"Unexpected deployment state: {state}."),
        };

    /// <summary>
    /// Formats the outcome, for example <c>shop_web scaled to 3 in 4.2s</c>, <c>shop: removal failed after 3.0s</c>.
    /// </summary>
    public static string FormatOutcome(Deployment deployment)
    {
        if (deployment is { State: DeploymentState.Succeeded, LiveAt: { } liveAt, FinishedAt: { } end })
            return $"{FormatSubject(deployment)} {FormatCompletion(deployment)}, and watched for {AgeFormatter.FormatShort(end - liveAt)}";

        var elapsed = deployment.FinishedAt is { } finished
            ? AgeFormatter.FormatShort(finished - deployment.CreatedAt)
            : null;
        return deployment.State == DeploymentState.Succeeded
            ? $"{FormatSubject(deployment)} {FormatCompletion(deployment)}{(elapsed is null ? "" : $" in {elapsed}")}"
            : $"{FormatSubject(deployment)}: {GetNoun(deployment.Kind)} {FormatState(deployment.State)}{(elapsed is null ? "" : $" after {elapsed}")}";
    }

    /// <summary>Formats the moment from which a deployment is watched, for example <c>shop is live after 4.2s</c>.</summary>
    public static string FormatLive(Deployment deployment) =>
        $"{FormatSubject(deployment)} is live after {AgeFormatter.FormatShort(deployment.LiveAt!.Value - deployment.CreatedAt)}";

    /// <summary>Name of the stack or service that the deployment changes.</summary>
    public static string FormatSubject(Deployment deployment) =>
        deployment.Service is { } service ? $"{deployment.Stack}_{service}" : deployment.Stack;

    /// <summary>Name of this kind of change within a sentence.</summary>
    public static string GetNoun(DeploymentTrigger kind) =>
        kind switch
        {
            DeploymentTrigger.Remove => "removal",
            DeploymentTrigger.Stop => "stop",
            DeploymentTrigger.Start => "start",
            DeploymentTrigger.Restart => "restart",
            DeploymentTrigger.Scale => "scaling",
            DeploymentTrigger.Update => "update",
            DeploymentTrigger.Rollback => "rollback",
            DeploymentTrigger.Deploy or DeploymentTrigger.Unrecognized => "deployment",
            _ => throw new InvalidOperationException($"Unexpected type of deployment: {kind}."),
        };

    private static string FormatCompletion(Deployment deployment) =>
        deployment.Kind switch
        {
            DeploymentTrigger.Remove => "removed",
            DeploymentTrigger.Stop => "stopped",
            DeploymentTrigger.Start => "started",
            DeploymentTrigger.Restart => "restarted",
            DeploymentTrigger.Scale => deployment.Replicas is { } replicas ? $"scaled to {replicas}" : "scaled",
            DeploymentTrigger.Update => "updated",
            DeploymentTrigger.Rollback => "rolled back",
            DeploymentTrigger.Deploy or DeploymentTrigger.Unrecognized => "deployed",
            _ => throw new InvalidOperationException($"Unexpected type of deployment: {deployment.Kind}."),
        };
}
