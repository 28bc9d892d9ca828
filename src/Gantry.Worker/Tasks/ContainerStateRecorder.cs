using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;
using Gantry.Worker.Probes;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Turns what is known about a container into its task's status: state, health, ports and last output. A task counts
/// as running only after its <c>post_start</c> hook. Owned by the task's runner.
/// </summary>
internal sealed partial class ContainerStateRecorder(
    TaskRunnerInbox inbox,
    TaskContainer container,
    TaskStatusReporter status,
    LocalRestarter restarter,
    HostFolderInspector hostFolders,
    PublishedBackendAddresses published,
    Action<TaskId> onStarted,
    ILogger log
)
{
    private const string PostStartWarning = "post_start has failed after a restart. The log of the node says why.";

    private AssignedTask Assignment => inbox.Assignment;

    private ContainerRun Run => container.Run;

    /// <returns>True if the status changed, so that another step may follow (stopped, then removed).</returns>
    public async Task<bool> RecordAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        var hasJustStarted =
            report.State == TaskState.Running && (status.Current.State < TaskState.Running || Run.NeedsPostStart);
        if (hasJustStarted && !await RunPostStartAsync(ct))
            return true;

        Run.NeedsPostStart = false;
        if (NeedsLastOutput(report))
            Run.LastOutput = await container.ReadLastOutputAsync(ct);
        status.Current = await hostFolders.DescribeAsync(status.Current, Assignment.Container, container.Observed, ct);
        return await ReportIfChangedAsync(report, ct);
    }

    /// <returns>False if the task has failed.</returns>
    private async Task<bool> RunPostStartAsync(CancellationToken ct)
    {
        var problem = await container.RunPostStartAsync(ct);
        if (problem is null)
            return true;
        if (!Run.NeedsPostStart)
        {
            status.ReportEnd(TaskState.Failed, problem);
            return false;
        }

        // Docker's own restart does not run the hook, so it may be written to work only once.
        var warnings = status.Current.EngineWarnings.Union([PostStartWarning]);
        status.Current = status.Current with { EngineWarnings = [.. warnings] };
        LogPostStartFailed(Assignment.ContainerName, problem);
        return true;
    }

    private bool NeedsLastOutput(TaskRunnerStep.ReportState report)
    {
        if (Run.LastOutput is not null || status.HasEnded || container.Observed is not { } observed)
            return false;
        if (report.State == TaskState.Failed)
            return true;
        var health = Run.Health.Result?.Health ?? observed.Health;
        return ResolveHealth(health, observed) == TaskHealth.Unhealthy;
    }

    private async Task<bool> ReportIfChangedAsync(TaskRunnerStep.ReportState report, CancellationToken ct)
    {
        // Until the probes have a result, the health known before this process started still applies.
        if (report.State == TaskState.Running && Run.Health.Result is null)
            return false;

        var next = status.Current;
        if (!status.HasEnded)
            next = await restarter.FollowHealthAsync(Assignment, container.Observed, BuildStatus(report), ct);
        next = next with { IsContainerGone = next.IsContainerGone || report.IsContainerGone };
        if (status.IsKnown(next))
            return false;

        var isRunning = next.State == TaskState.Running;
        if (isRunning && !Run.IsStartReported)
            onStarted(Assignment.Id);
        Run.IsStartReported = isRunning;
        status.ReportChange(next);
        return true;
    }

    private ObservedTaskStatus BuildStatus(TaskRunnerStep.ReportState report)
    {
        var awaitsRestart = Run.IsExitReported && report.State == TaskState.Running;
        var next = status.Current with
        {
            State = report.State,
            Message = awaitsRestart ? status.Current.Message : report.Message,
            LastOutput = Run.LastOutput,
            HasExited = awaitsRestart,
        };
        if (container.Observed is not { } observed)
            return next;

        // A process that is shutting down no longer answers health checks, which is not a failure.
        if (inbox.IsStopping)
            return observed.Describe(next);
        var probed = Run.Health.Result ?? new ProbeSummary(next.Health, next.HealthOutput);
        return Run.Ports.Check(observed.Describe(next), Assignment, observed) with
        {
            Health = ResolveHealth(probed.Health, observed),
            IsHealthProvisional = Run.Health.IsProvisional,
            HealthOutput = probed.Output ?? next.HealthOutput,
            IsPublished = published.Contains(observed.Addresses) ?? Assignment.Observed == TaskState.Running,
        };
    }

    private TaskHealth ResolveHealth(TaskHealth found, ObservedTaskContainer observed)
    {
        // The exit of the first process fails the checks before the engine reports it. Its exit code is the better reason.
        if (found == TaskHealth.Unhealthy && Run.HasEnded(observed))
            return status.Current.Health;
        return Run.Health.ApplyStartTimeout(found, Assignment, observed);
    }

    [LoggerMessage(LogLevel.Warning, "Container {Container} keeps running after its restart: {Problem}")]
    private partial void LogPostStartFailed(string container, string problem);
}
