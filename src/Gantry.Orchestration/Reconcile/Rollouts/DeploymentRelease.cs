using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Reconcile.Releases;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Applies the state of a stack's release to its deployment record. Pure.</summary>
internal static class DeploymentRelease
{
    /// <summary>Follows the reason of a failure that was undone.</summary>
    public const string RolledBack = "The update was rolled back.";

    private const int MaxNamed = 10;

    /// <returns>
    /// The release that the deployment carries out; null if it has none, as with a change of one service.
    /// </returns>
    public static StackRelease? Find(Snapshot state, Deployment deployment) =>
        deployment.Service is null
        && state.FindStack(deployment.Stack)?.Release is { } release
        && release.Revision == deployment.ToRevision
        && (
            deployment.FromRevision != deployment.ToRevision
            || (deployment.Kind == DeploymentTrigger.Start && HasFailedSince(state, deployment, release))
        )
            ? release
            : null;

    /// <summary>Adjusts the progress of a service for the state of the stack's release.</summary>
    public static ServiceDeploymentProgress Adjust(
        Snapshot state,
        StackRelease? release,
        Service service,
        ServiceDeploymentProgress progress
    )
    {
        // The job that failed the release looks successful once it is rolled back. Report it as failed.
        if (
            release?.Failure is { } failure
            && failure.Service == service.Name
            && progress.State == DeploymentState.Succeeded
        )
            return progress with { State = DeploymentState.Failed, Blocked = $"{failure.Reason} {RolledBack}" };
        if (release?.AlreadyFailing.Contains(service.Name) != true || progress.State == DeploymentState.Succeeded)
            return progress;

        var tasks = state.GetTasks(service.Id).ToList();
        if (
            progress.State == DeploymentState.Running
            && !tasks.Exists(t => t is { IsLive: true, IsCrashLooping: true })
        )
            return progress;
        var note =
            tasks.Count(t => t.IsInService) >= progress.Wanted
                ? null
                : $"it was failing before this deployment, which does not change it. To see why: gantry explain {service.FullName}";
        return progress with { State = DeploymentState.Succeeded, Blocked = note };
    }

    /// <returns>Null if the deployment has not failed, or while its stack is being rolled back.</returns>
    public static DeploymentFailureCause? FindFailure(Snapshot state, StackRelease? release, Deployment deployment)
    {
        if (release?.Failure is not { } failure)
        {
            var failed = deployment.Services.FirstOrDefault(p => p.State == DeploymentState.Failed);
            return failed is null ? null : new(failed.Blocked ?? $"{failed.Service} failed.", failed.Service);
        }

        var isRollingBack =
            release.Services.Values.Any(change => change.IsToBeUndone)
            || deployment.Services.Any(p => IsGoingBack(release, p));
        if (isRollingBack)
            return null;

        var own = deployment.Services.FirstOrDefault(p => p.Service == failure.Service)?.Blocked;
        var halted = state
            .GetServices(deployment.Stack)
            .FirstOrDefault(s => s is { IsRollingBack: true, IsHalted: true, Rollback.IsReturn: false });
        if (halted is null)
            return new(own ?? $"{failure.Reason} {RolledBack}", failure.Service);

        // If another service has halted, the reason is made of two problems.
        var service = halted.Name == failure.Service ? failure.Service : null;
        return new($"{failure.Reason} The rollback failed, too: {halted.HaltReason}", service);
    }

    /// <returns>The services that a failed deployment leaves changed.</returns>
    public static IReadOnlyList<KeptChange> FindKeptChanges(Snapshot state, Deployment deployment) =>
        Find(state, deployment) is { } release && deployment.Kind != DeploymentTrigger.Rollback
            ? KeptChangeFinder.FindRemaining(state, deployment.Stack, release)
            : [];

    /// <summary>
    /// Names the services in the reason, which lists, events and the last line of a pipeline's log show.
    /// </summary>
    public static string? AppendKeptChanges(string? reason, IReadOnlyList<KeptChange> retained)
    {
        if (retained.Count == 0)
            return reason;
        var names = retained.Take(MaxNamed).Select(k => k.IsRemoved ? $"{k.Service} (removed)" : k.Service);
        var rest = retained.Count > MaxNamed ? $" and {retained.Count - MaxNamed} more" : "";
        return $"{reason?.TrimEnd('.')}. Not rolled back: {string.Join(", ", names)}{rest}.";
    }

    // A canary continues after 'stack stop' and 'stack start', under the deployment of the start.
    private static bool HasFailedSince(Snapshot state, Deployment deployment, StackRelease release) =>
        release.Failure is { } failure
        && state.FindService(deployment.Stack, failure.Service)?.Rollback?.At >= deployment.CreatedAt;

    private static bool IsGoingBack(StackRelease release, ServiceDeploymentProgress progress) =>
        progress is { State: DeploymentState.Running, NeedsUser: false }
        && (
            progress.Service == release.Failure?.Service
            || release.Services.GetValueOrDefault(progress.Service) is { IsUndone: true }
        );
}
