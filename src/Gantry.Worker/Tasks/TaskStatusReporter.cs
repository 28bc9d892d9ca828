using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>Holds the status of one task, and puts it into the outbox. Owned by the task's runner.</summary>
internal sealed class TaskStatusReporter(
    TaskRunnerInbox inbox,
    TaskContainer container,
    LocalRestarter restarter,
    TaskSecretFiles files,
    TaskStatusOutbox outbox,
    TaskRunnerSet runners,
    TimeProvider time
)
{
    /// <summary>A change made here is sent with the next report.</summary>
    public ObservedTaskStatus Current { get; set; } = new(inbox.Assignment.Observed, time.GetUtcNow());

    /// <summary>Whether this process has reported the task.</summary>
    public bool HasReported { get; private set; }

    public bool HasEnded => Current.State.IsTerminal();

    /// <summary>Whether the task has started and is to run on, even if its container has exited.</summary>
    public bool IsActive => Current.State == TaskState.Running && inbox.Assignment.Desired == DesiredTaskState.Running;

    /// <summary>Whether a report of this status would tell the manager nothing.</summary>
    public bool IsKnown(ObservedTaskStatus status)
    {
        if (HasReported)
            return status.HasSameContent(Current);

        // The manager already knows how a task ended that ended before this process started. This process knows only
        // the state, and must not overwrite the rest.
        return HasEnded && inbox.Assignment.Observed.IsTerminal() && !status.IsContainerGone;
    }

    public void ReportPreparing() =>
        Report(
            Current with
            {
                State = TaskState.Preparing,
                Message = "Preparing the container.",
                PullingSince = null,
            },
            isUrgent: false
        );

    public void ReportPullProgress(string message) =>
        Report(
            Current with
            {
                State = TaskState.Preparing,
                Message = message,
                At = time.GetUtcNow(),
                PullingSince = Current.PullingSince ?? time.GetUtcNow(),
            },
            isUrgent: false
        );

    public void ReportStarting(string message) =>
        ReportChange(Current with { State = TaskState.Starting, Message = message });

    public void ReportMessage(string message)
    {
        if (message != Current.Message)
            ReportChange(Current with { Message = message });
    }

    public void ReportProblem(string message)
    {
        // A report before the container has been inspected would overwrite the status that the manager has.
        if (HasReported || container.Observed is null)
            ReportMessage(message);
    }

    public void ReportEnd(TaskState state, string message) =>
        ReportChange(
            Current with
            {
                State = state,
                Message = message,
                IsContainerGone = container.Observed is null,
                PullingSince = null,
            }
        );

    /// <summary>Reports the status at once, with the current time.</summary>
    public void ReportChange(ObservedTaskStatus status) =>
        Report(status with { At = time.GetUtcNow() }, isUrgent: true);

    public void Report(ObservedTaskStatus status, bool isUrgent)
    {
        var id = inbox.Assignment.Id;
        HasReported = true;
        Current = status;
        restarter.RecordStatus(status);
        if (status.State.IsTerminal())
        {
            restarter.DeleteSaved();
            files.Remove(id);
        }

        outbox.Put(new ReportedTaskStatus(id, status), isUrgent);
        if (status.LocalRestarts is not null && !status.HasExited)
            runners.WakeFollowers(id);
    }
}
