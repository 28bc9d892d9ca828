using Gantry.Manager.Changes;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.Transport;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Standalone;

/// <summary>Stops or removes one task. The task of a service is then replaced. Pure.</summary>
internal static class StopTaskOperation
{
    /// <param name="removes">Also removes a task of the task API, with its container and logs.</param>
    /// <exception cref="ApiProblemException">The task has already ended.</exception>
    public static ServiceTask Apply(ChangeContext change, ServiceTask task, bool removes)
    {
        var state = change.Tx.State;
        var own =
            state.Find(task.ServiceId) is { OneOffOf: null }
            && state.FindStack(task.Stack) is { Origin: StackOrigin.Task } stack
                ? stack
                : null;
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
