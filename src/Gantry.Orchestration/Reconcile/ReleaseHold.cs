using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Keeps the new version of a service from starting until the <c>pre_deploy</c> jobs of its deploy are done. Pure.
/// </summary>
internal static class ReleaseHold
{
    /// <returns>The job that the service waits for; null when it is not held.</returns>
    public static Service? FindJob(Snapshot state, Service service)
    {
        if (
            state.FindStack(service.Stack)?.Release is not { } release
            || release.Services.GetValueOrDefault(service.Name) is not { HeldBy.Count: > 0, IsToBeUndone: true } change
            || service.Rollback is { AwaitsJobs: false }
        )
        {
            return null;
        }

        return change
            .HeldBy.Select(name => state.FindService(service.Stack, name))
            .FirstOrDefault(job =>
                job is { IsRemoved: false, Spec.Replicas: > 0 }
                && !JobRunQueries.IsDone(state, job)
                && !(release.Independent.Contains(job.Name) && JobRunQueries.FindFinalFailure(state, job) is not null)
            );
    }

    /// <summary>Whether the release lists the job among those that the service waits for.</summary>
    public static bool IsHeldBy(Snapshot state, Service service, Service job) =>
        state.FindStack(service.Stack)?.Release?.Services.GetValueOrDefault(service.Name)?.HeldBy.Contains(job.Name)
        == true;
}
