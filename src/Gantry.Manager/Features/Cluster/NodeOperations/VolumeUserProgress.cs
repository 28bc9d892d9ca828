using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Tells whether the services of some volumes are ready again, after their data was replaced or moved. Pure.</summary>
internal static class VolumeUserProgress
{
    /// <summary>Long enough for a database to stop and to start.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <param name="since">When the data was in place.</param>
    /// <param name="done">The sentence that says so.</param>
    public static ChangeProgress Read(
        Snapshot state,
        IEnumerable<string> volumes,
        DateTimeOffset since,
        DateTimeOffset now,
        string done
    )
    {
        var waiting = ListRunningUsers(state, volumes).Where(service => !IsReady(state, service)).ToList();
        if (waiting is [])
            return new ChangeProgress(ChangeProgressState.Succeeded, done);

        var names = Wording.List(waiting.Select(service => service.FullName));
        var conditions = waiting
            .SelectMany(service => ServiceConditions.Derive(state, service))
            .Where(ServiceConditions.IsDegrading)
            .ToList();
        var hasFailed = now - since > Timeout || waiting.Exists(service => HasFailedRepeatedly(state, service, since));
        return new ChangeProgress(
            hasFailed ? ChangeProgressState.Failed : ChangeProgressState.Running,
            hasFailed ? $"{done} But {names} did not become ready." : $"Waiting until the tasks of {names} are ready."
        )
        {
            Problems = conditions.ConvertAll(condition => condition.Message),
            Page = $"services/{waiting[0].FullName}",
        };
    }

    /// <summary>Returns the services that mount one of the volumes, and should have tasks.</summary>
    public static List<Service> ListRunningUsers(Snapshot state, IEnumerable<string> volumes) =>
        [
            .. volumes
                .SelectMany(state.FindUses)
                .Select(use => use.Service)
                .Where(service => !service.Spec.Mode.IsJob && ReplicaCounts.FromService(state, service).Wanted > 0)
                .DistinctBy(service => service.Id),
        ];

    // A task on the previous data counts as ready until it has stopped.
    private static bool IsReady(Snapshot state, Service service)
    {
        var count = ReplicaCounts.FromService(state, service);
        var isStopping = state
            .GetTasks(service.Id)
            .Any(task => task is { HoldsResources: true, IsLost: false, Desired: >= DesiredTaskState.Shutdown });
        return count.InService >= count.Wanted && !isStopping;
    }

    // A crash loop from before may be the reason for the restore.
    private static bool HasFailedRepeatedly(Snapshot state, Service service, DateTimeOffset since) =>
        state.GetTasks(service.Id).Any(task => task.IsLive && task.IsCrashLooping && task.RestartedAt > since);
}
