using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Queries;

/// <summary>Derives the state of a job from its runs. Pure.</summary>
internal static class JobRunQueries
{
    /// <summary>
    /// The runs since the service got its current revision, newest first, without those that a schedule skipped. A new
    /// version of a secret does not count: a migration must not run again because a password has changed.
    /// </summary>
    public static IEnumerable<JobRun> GetCurrentRuns(Snapshot state, Service service)
    {
        var wasDeployed = false;
        foreach (
            var run in state
                .GetRuns(service.Id)
                .Reverse()
                .Where(r => r.State != JobRunState.Skipped || r.Trigger == JobTrigger.Rollback)
        )
        {
            // A run that a rollback has skipped no longer counts once a user has asked for it (--run-jobs).
            if (
                (run.Revision != service.Revision && !IsEquivalentRevision(state, service, run.Revision))
                || (wasDeployed && run.Trigger == JobTrigger.Rollback)
            )
                yield break;
            wasDeployed |= run.Trigger == JobTrigger.Deploy;
            yield return run;
        }
    }

    /// <summary>
    /// The run that decides whether the current revision has done its work: one that succeeded or that a rollback has
    /// skipped, or else the newest. Null while it has not run.
    /// </summary>
    public static JobRun? FindDecidingRun(Snapshot state, Service service)
    {
        JobRun? newest = null;
        foreach (var run in GetCurrentRuns(state, service))
        {
            if (run is { State: JobRunState.Succeeded } or { Trigger: JobTrigger.Rollback })
                return run;
            newest ??= run;
        }

        return newest;
    }

    /// <summary>Whether the current revision has done its work, or a rollback has skipped it.</summary>
    public static bool IsDone(Snapshot state, Service service) =>
        FindDecidingRun(state, service) is { State: JobRunState.Succeeded } or { Trigger: JobTrigger.Rollback };

    /// <returns>The deciding run if it did not succeed and no other will follow; otherwise null.</returns>
    public static JobRun? FindFinalFailure(Snapshot state, Service service) =>
        FindDecidingRun(state, service) is { State: JobRunState.Failed or JobRunState.Cancelled } run
        && !IsToBeRepeated(service, run)
            ? run
            : null;

    private static bool IsEquivalentRevision(Snapshot state, Service service, int earlier) =>
        state.FindRevision(service.Id, service.Revision)?.Container is { Secrets.Count: > 0 } now
        && state.FindRevision(service.Id, earlier)?.Container is { } then
        && CanonicalJson.ComputeHash(WithoutVersions(then)) == CanonicalJson.ComputeHash(WithoutVersions(now));

    private static ContainerSpec WithoutVersions(ContainerSpec container) =>
        container with
        {
            Secrets = [.. container.Secrets.Select(s => s with { Version = 0 })],
        };

    /// <summary>
    /// Whether a deploy or a change of the service was made after the run had failed or was cancelled, which calls for
    /// another run.
    /// </summary>
    public static bool IsToBeRepeated(Service service, JobRun run) =>
        run.State is JobRunState.Failed or JobRunState.Cancelled && run.FinishedAt < service.UpdatedAt;

    /// <summary>
    /// Whether the service is the job of a <c>gantry run</c> that has ended, and is only kept for its output.
    /// </summary>
    public static bool IsFinishedCommand(Snapshot state, Service service) =>
        service.OneOffOf is not null && FindLatestRun(state, service) is { HasFinished: true };

    /// <summary>The next run of the service, not stored yet.</summary>
    public static JobRun CreateNextRun(Snapshot state, Service service, JobTrigger trigger, DateTimeOffset now) =>
        new(
            service.Id,
            (state.GetRuns(service.Id).LastOrDefault()?.Number ?? 0) + 1,
            service.Stack,
            service.Name,
            service.Revision,
            trigger,
            JobRunState.Queued,
            now
        );

    /// <summary>
    /// How much later than in its schedule a service runs. The same in every process, so that intervals stay regular.
    /// </summary>
    public static TimeSpan GetJitter(Service service, CronPolicy cron) =>
        cron.Jitter > TimeSpan.Zero
            ? TimeSpan.FromSeconds(StableHash.Compute(service.FullName) % (ulong)Math.Max(1, cron.Jitter.TotalSeconds))
            : TimeSpan.Zero;

    /// <summary>Whether the run has no result yet, and waits for its tasks to start.</summary>
    /// <remarks>A task that was sent to a node that does not report may have started there.</remarks>
    public static bool IsWaiting(Snapshot state, JobRun run) =>
        run is { HasFinished: false, Succeeded: 0, Failed: 0 }
        && state
            .GetTasks(run.ServiceId)
            .Where(task =>
                task.Run == run.Number && task is { HoldsResources: true, IsLost: false } or { HasCompleted: true }
            )
            .All(task =>
                task.State < TaskState.Starting && state.Find(task.NodeId!.Value) is { State: NodeState.Ready }
            );

    public static JobRun? FindLatestRun(Snapshot state, Service service) =>
        state.GetRuns(service.Id).LastOrDefault(r => r.State != JobRunState.Skipped);
}
