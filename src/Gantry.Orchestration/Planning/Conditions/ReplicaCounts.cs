using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>
/// How many tasks a service should have, and how many it has. A slot that several tasks hold counts once.
/// </summary>
/// <param name="Wanted">The desired replica count, excluding completed slots.</param>
/// <param name="Running">The number of running tasks, excluding those whose node does not report.</param>
/// <param name="Completed">Slots whose task finished successfully.</param>
/// <param name="CrashLooping">Tasks that restart repeatedly.</param>
internal readonly record struct ReplicaCounts(int Wanted, int Running, int InService, int Completed, int CrashLooping)
{
    public static ReplicaCounts FromService(Snapshot state, Service service)
    {
        var crashLooping = 0;
        var isJob = service.Spec.Restart.Condition is RestartCondition.None or RestartCondition.OnFailure;
        var running = new HashSet<(int, NodeId?)>();
        var inService = new HashSet<(int, NodeId?)>();
        var live = new HashSet<(int, NodeId?)>();
        var complete = new HashSet<(int, NodeId?)>();
        foreach (var task in state.GetTasks(service.Id))
        {
            var slot = (task.Slot, task.Slot > 0 ? null : task.NodeId);
            if (
                task is { State: TaskState.Running, IsLost: false, Observed.HasExited: false }
                && !state.IsUnknown(task)
            )
                running.Add(slot);
            if (state.IsKnownInService(task))
                inService.Add(slot);
            if (task.IsLive)
            {
                live.Add(slot);
                crashLooping += task.IsCrashLooping ? 1 : 0;
            }
            else if (isJob && task.HasCompleted && task.Revision == service.Revision)
            {
                complete.Add(slot);
            }
        }

        complete.ExceptWith(live);
        return new ReplicaCounts(
            GetDesiredCount(service, live.Count, complete.Count),
            running.Count,
            inService.Count,
            complete.Count,
            crashLooping
        );
    }

    private static int GetDesiredCount(Service service, int live, int complete)
    {
        if (service.IsStopped || service.IsRemoved)
            return 0;
        return service.Spec.Mode != ServiceMode.Replicated ? live : Math.Max(0, service.WantedReplicas - complete);
    }
}
