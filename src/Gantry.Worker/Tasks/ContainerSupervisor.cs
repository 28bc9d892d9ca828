using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Notices that a task's container has exited or must be stopped, and restarts it in place when
/// <see cref="LocalRestarter"/> says so. Owned by the task's runner.
/// </summary>
internal sealed partial class ContainerSupervisor(
    TaskRunnerInbox inbox,
    TaskContainer container,
    TaskStatusReporter status,
    LocalRestarter restarter,
    ContainerStateRecorder recorder,
    TaskRunnerContext context,
    ILogger log
)
{
    private AssignedTask Assignment => inbox.Assignment;

    /// <summary>Brings what is known about the container up to date: its process, its state and its health.</summary>
    public async Task RefreshAsync(CancellationToken ct)
    {
        if (container.CheckProcess())
            ReportExit("The process has ended.");
        if (container.IsStale)
            await InspectAsync(ct);
        await container.Run.Health.FollowAsync(Assignment, container.Observed, inbox.Wake, ct);
    }

    /// <summary>Reports the state, unless the container is restarted instead.</summary>
    /// <returns>True if something has changed, so that another step may follow.</returns>
    public Task<bool> FollowAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        if (!status.IsActive)
            return recorder.RecordAsync(report, ct);
        return container.Observed switch
        {
            { Phase: ContainerPhase.Running } running => FollowRunningAsync(report, running, ct),
            { Phase: ContainerPhase.Exited } exited => FollowExitAsync(report, exited, ct),
            _ => recorder.RecordAsync(report, ct),
        };
    }

    private async Task InspectAsync(CancellationToken ct)
    {
        try
        {
            var found = await container.InspectAsync(ct);
            if (Assignment.Desired == DesiredTaskState.Running && !status.HasEnded)
                found = await restarter.Interruption.DescribeAsync(found, ct);
            if (found.Phase == ContainerPhase.Running)
                RecordRunning(found);
            container.Observe(found);
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            container.RecordRemoval();
        }
        catch
        {
            container.MarkStale();
            throw;
        }
    }

    private void RecordRunning(ObservedTaskContainer running)
    {
        // A start can succeed although its request fails, and a user may have started the container.
        if (restarter.IsPlanned)
            RecordRestart();
        restarter.RecordRunning(running);
    }

    private async Task<bool> FollowRunningAsync(
        TaskRunnerStep.ReportState report,
        ObservedTaskContainer running,
        CancellationToken ct
    )
    {
        if (await recorder.RecordAsync(report, ct))
            return true;
        if (container.Run.IsExitReported)
            return false;
        if (!await restarter.TryBeginStopAsync(Assignment, running, status.Current, ct))
            return false;
        await container.StopAsync(ct);
        return true;
    }

    private async Task<bool> FollowExitAsync(
        TaskRunnerStep.ReportState exit,
        ObservedTaskContainer exited,
        CancellationToken ct
    )
    {
        if (!restarter.IsPlanned)
            PlanRestart(exit, exited);
        if (restarter.RenewRequest(Assignment) is { } requestedAt)
            status.Report(status.Current with { RestartRequestedAt = requestedAt }, isUrgent: true);

        var action = await restarter.DecideAsync(Assignment, exited, ct);
        if (action == RestartAction.Restart)
            action = await RestartAsync(exited, ct);
        if (action == RestartAction.Replace)
            return await recorder.RecordAsync(restarter.GetFinalState(exit, exited), ct);
        if (restarter.WaitReason is { } waitReason)
            status.ReportProblem(waitReason);
        return action == RestartAction.Restart;
    }

    private void PlanRestart(TaskRunnerStep.ReportState exit, ObservedTaskContainer exited)
    {
        var reason = restarter.TryPlan(Assignment, exited, exit.Message);
        status.Current = exited.Describe(status.Current) with { LocalRestarts = restarter.Status };
        if (reason is not null)
            ReportExit(reason);
    }

    private async Task<RestartAction> RestartAsync(ObservedTaskContainer exited, CancellationToken ct)
    {
        using var turn = await context.Turns.AcquireAsync(ct);
        try
        {
            if (await NeedsOpenFileLimitAsync(exited, ct))
            {
                LogNotRestarted(Assignment.ContainerName, "It has no limit of open files, which this engine needs.");
                return RestartAction.Replace;
            }

            if (!await restarter.TryPrepareAsync(Assignment, ct) || !status.IsActive)
                return RestartAction.Wait;
            container.MarkStale();
            await container.StartAsync(ct);
            RecordRestart();
            return RestartAction.Restart;
        }
        // Without a manager nobody could replace the task, so the start is retried like any other step.
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused && restarter.IsAnswered(Assignment))
        {
            LogNotRestarted(Assignment.ContainerName, ex.Message);
            return RestartAction.Replace;
        }
        finally
        {
            context.ProjectMounts.EndStart(Assignment.Id);
        }
    }

    // A container of an older engine may now inherit too few open files. Only a new container can get a limit.
    private async Task<bool> NeedsOpenFileLimitAsync(ObservedTaskContainer exited, CancellationToken ct)
    {
        if (exited.HasOpenFileLimit || !restarter.IsAnswered(Assignment))
            return false;
        return await context.FindOpenFileLimitAsync(ct) is not null;
    }

    private void RecordRestart()
    {
        restarter.RecordRestart(Assignment);
        status.Current = status.Current with { LocalRestarts = restarter.Status };
        container.RecordRestart(status.Current.AnswersHttp);
    }

    private void ReportExit(string message)
    {
        var mustAsk = !container.Run.IsExitReported && Assignment.LocalRestartPolicy is not null;
        container.Run.IsExitReported = true;
        status.ReportChange(
            status.Current with
            {
                Addresses = [],
                HasExited = true,
                Message = message,
                RestartRequestedAt = mustAsk ? restarter.Ask(Assignment) : status.Current.RestartRequestedAt,
            }
        );
    }

    [LoggerMessage(LogLevel.Warning, "Could not restart container {Container}, so a new task replaces it: {Reason}")]
    private partial void LogNotRestarted(string container, string reason);
}
