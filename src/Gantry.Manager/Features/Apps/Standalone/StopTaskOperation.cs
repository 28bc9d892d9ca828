using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>Stops or removes one task. The task of a service is then replaced. Pure.</summary>
internal static class StopTaskOperation
{
    /// <param name="removes">Also removes a task of the task API, with its container and logs.</param>
    /// <exception cref="ApiProblemException">The task has already ended.</exception>
    public static ServiceTask Apply(ChangeContext change, ServiceTask task, bool removes)
    {
        var own = FindOwnStack(change.Tx.State, task);
        if (own is not null && removes)
        {
            if (!own.IsRemoved)
                change.RemoveStack(own, volumes: false);
            return task;
        }

        if (task.HasEnded)
            throw ApiProblemFactory.CreateConflict(
                $"Task {task.Name} ({task.Id}) has already ended, so it cannot be stopped. List the current tasks with 'gantry ps'."
            );
        if (own is not null)
            StopStackOperation.Stop(change, own.Name, [], StackEtagPrecondition.None);
        return task.IsStopRequested ? task : Stop(change, task);
    }

    /// <param name="state">Before the change.</param>
    public static ChangeReview Review(Snapshot state, ServiceTask task, bool removes)
    {
        if (FindOwnStack(state, task) is { } own)
            return removes
                ? ChangeReview.Destructive(own.Name, $"{task.Name} is removed with its container and its log.")
                : ChangeReview.Disruptive($"{task.Name} stops, and no task replaces it.");
        if (state.Find(task.ServiceId) is not { IsRemoved: false, Spec.Mode.IsJob: false } service)
            return ChangeReview.Disruptive($"{task.Name} stops before it has finished.");
        var isLast = task.IsInService && state.GetTasks(service.Id).Count(other => other.IsInService) == 1;
        return ChangeReview.Disruptive(
            $"{task.Name} stops, and a new task replaces it.",
            isLast ? $"Until that is ready, {service.FullName} has no task in service." : null
        );
    }

    public static ChangeProgress GetProgress(ServiceTask task) =>
        task.HasEnded
            ? new(ChangeProgressState.Succeeded, $"{task.Name} has stopped.")
            : new(ChangeProgressState.Running, $"{task.Name} has not stopped yet.");

    /// <returns>The stack that was made for this task alone; null if there is none.</returns>
    private static Stack? FindOwnStack(Snapshot state, ServiceTask task) =>
        state.Find(task.ServiceId) is { OneOffOf: null }
        && state.FindStack(task.Stack) is { Origin: StackOrigin.Task } stack
            ? stack
            : null;

    private static ServiceTask Stop(ChangeContext change, ServiceTask task)
    {
        TaskStopper.Stop(change.Tx, task, change.Now, change.Ids);
        change.Tx.AddEvent(
            change.Actor.CreateEvent(
                change.Now,
                StandaloneEventType.TaskStopping,
                $"{change.Actor} stopped {task.Name}."
            ) with
            {
                Stack = task.Stack,
                Service = task.Service,
                TaskId = task.Id,
                NodeId = task.NodeId,
            }
        );
        return change.Tx.Find(task.Id) ?? task;
    }
}
