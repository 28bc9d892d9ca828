using Gantry.Host.Processes;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.ProjectFiles;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Tasks;

/// <summary>Creates a task's container, and starts it for the first time. Owned by the task's runner.</summary>
internal sealed class TaskStarter(
    TaskRunnerInbox inbox,
    TaskContainer container,
    TaskStatusReporter status,
    TaskPreparer preparer,
    InitContainerRunner init,
    TaskRunnerContext context
)
{
    private AssignedTask Assignment => inbox.Assignment;

    /// <returns>
    /// The start turn in which the container was created, for the next step; null if it was not created.
    /// </returns>
    public async Task<IDisposable?> PrepareAsync(CancellationToken ct)
    {
        try
        {
            status.ReportPreparing();
            var prepared = await inbox.RunUnlessStoppingAsync(
                token => preparer.RunAsync(Assignment, status.ReportPullProgress, status.ReportProblem, token),
                ct
            );
            Failpoint.Hit("worker.after-create");
            container.RecordCreation(prepared.Id);
            status.Current = prepared.ApplyTo(status.Current with { State = TaskState.Preparing, PullingSince = null });
            return prepared.Turn;
        }
        catch (EngineException ex) when (ex.IsCausedByNode)
        {
            // Trying again here could take for ever, while another node may succeed.
            status.ReportEnd(TaskState.Rejected, ex.Message);
            return null;
        }
        catch (EngineException ex) when (ex.Failure is EngineFailureReason.Refused or EngineFailureReason.Unsupported)
        {
            status.ReportEnd(TaskState.Failed, ex.Message);
            return null;
        }
    }

    public void RequestApproval()
    {
        if (status.Current.State < TaskState.Starting)
            status.ReportStarting("Starting the container.");
    }

    /// <summary>Starts the container, ends the task, or waits a moment for its storage.</summary>
    /// <param name="turn">The start turn of a container that was just created; null if none is held.</param>
    public async Task StartAsync(IDisposable? turn, CancellationToken ct)
    {
        if (await FindStorageBlockerAsync(ct) is { } blocker)
        {
            status.ReportProblem(blocker);
            await inbox.WaitAsync(StorageHandoverCheck.Interval, ct);
            return;
        }

        var check = await context.ProjectMounts.BeginStartAsync(Assignment, isRestart: false, ct);
        status.Current = status.Current with
        {
            AwaitedTasks = check.AwaitedTasks,
            EngineWarnings = [.. status.Current.EngineWarnings.Union(check.Warnings)],
        };
        if (check.Failure is { } failure)
        {
            status.ReportEnd(TaskState.Failed, failure);
            return;
        }

        if (check.WaitReason is { } reason)
        {
            status.ReportMessage(reason);
            await inbox.WaitAsync(ProjectMountProvisioner.Interval, ct);
            return;
        }

        try
        {
            await StartWithInitAsync(turn, ct);
        }
        finally
        {
            context.ProjectMounts.EndStart(Assignment.Id);
        }
    }

    /// <summary>The manager knows a database by its image or its path. In any other, only the files show it.</summary>
    /// <returns>What the task waits for, for display; null if it may start.</returns>
    private async Task<string?> FindStorageBlockerAsync(CancellationToken ct)
    {
        if (Assignment is { NeedsExclusiveStorage: true, MayOverlap: false } or { Run: not null })
            return await context.Handover.FindBlockerAsync(Assignment, ct);
        if (!status.Current.TakesOverDatabase && !await HasDatabaseAsync(ct))
            return Assignment.MayOverlap ? await context.Handover.FindOtherBlockerAsync(Assignment, ct) : null;
        var blocker = await context.Handover.FindDatabaseBlockerAsync(Assignment, ct);
        if (blocker is null)
            return null;

        // The manager stops the old task only for a replacement that is ready.
        var state = status.Current.State < TaskState.Ready ? TaskState.Ready : status.Current.State;
        status.Current = status.Current with { State = state, TakesOverDatabase = true };
        return blocker;
    }

    private Task<bool> HasDatabaseAsync(CancellationToken ct) =>
        Assignment.MayOverlap
            ? new EmbeddedStoreFinder(context.Engine, context.HostFolders).MayHaveStoreAsync(Assignment.Container, ct)
            : context.HostFolders.HasDatabaseAsync(Assignment.Container, ct);

    private async Task StartWithInitAsync(IDisposable? turn, CancellationToken ct)
    {
        if (Assignment.Container.PreStart.Count == 0)
        {
            await StartInTurnAsync(turn, ct);
            return;
        }

        // Other containers must not wait for the turn while init containers run.
        turn?.Dispose();
        var failure = await inbox.RunUnlessStoppingAsync(
            token => init.RunAsync(Assignment, status.ReportStarting, token),
            ct
        );
        if (failure is not null)
        {
            status.Current = status.Current with { LastOutput = failure.Output };
            status.ReportEnd(TaskState.Failed, failure.Message);
            return;
        }

        await StartInTurnAsync(turn: null, ct);
    }

    private async Task StartInTurnAsync(IDisposable? turn, CancellationToken ct)
    {
        using var ownTurn = turn is null ? await context.Turns.AcquireAsync(ct) : null;
        status.Current = status.Current with { State = TaskState.Starting };
        try
        {
            Failpoint.Hit("worker.before-start");
            await container.StartAsync(ct);
            Failpoint.Hit("worker.after-start");
            container.MarkStale();
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            status.ReportEnd(TaskState.Failed, ex.Message);
        }
    }
}
