using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>Explains the state of a service: by its own state, or else by that of its worst task. Pure.</summary>
internal static class ServiceExplainer
{
    /// <returns>The explanation, and the task whose last log lines should be added; null when there is none.</returns>
    public static (Explanation Explanation, ServiceTask? Task) Explain(
        Snapshot state,
        Service service,
        DateTimeOffset now
    )
    {
        var (explanation, task) = ExplainTasks(state, service, now);
        var count = ReplicaCounts.FromService(state, service);
        if (FindFailover(state, service) is { } failover)
            explanation = explanation with { Fix = failover };
        if (HostFolderMessages.Describe(state, service) is { } folder)
            explanation = explanation with { Facts = [.. explanation.Facts, new("host folder", folder)] };
        foreach (var placement in PlacementConditions.Derive(state, service, now))
            explanation = explanation with
            {
                Summary = $"{explanation.Summary} {placement.Message}",
                Fix = explanation.Fix ?? placement.Fix,
            };
        // The conditions decide whether a service is well. Its current tasks do not show all of them.
        if (
            explanation.State != "running"
            || ServiceConditions.Derive(state, service, count).Find(ServiceConditions.IsDegrading) is not { } condition
        )
            return (explanation, task);

        return (
            explanation with
            {
                State = "degraded",
                Summary = $"{count.InService} of {count.Wanted} tasks are ready. {condition.Message}",
                Fix =
                    condition.Reason == ConditionReason.TasksNotReady
                        ? $"To see its tasks: gantry service ps {service.FullName}"
                        : condition.Fix,
            },
            task
        );
    }

    private static string? FindFailover(Snapshot state, Service service) =>
        state
            .GetUses(service)
            .Where(use => state.FindFailoverCommand(use.Volume) is not null)
            .SelectMany(use => VolumeConditions.Derive(state, use.Volume))
            .FirstOrDefault(condition => condition.Reason == ConditionReason.NodeUnreachable)
            ?.Fix;

    private static (Explanation, ServiceTask?) ExplainTasks(Snapshot state, Service service, DateTimeOffset now)
    {
        var tasks = state.GetTasks(service.Id).ToList();
        if (service.IsHalted)
            return ExplainHalted(state, service, tasks, now);
        if (service.IsRemoved)
            return (
                CreateExplanation(
                    service,
                    "removing",
                    $"The service is being removed: {FormatTaskCount(tasks.Count(t => !t.HasEnded))} still stopping."
                ),
                null
            );
        if (service.IsStopped)
            return (
                CreateExplanation(service, "stopped", "The service or its stack was stopped.") with
                {
                    Fix = $"Start it: gantry stack start {service.Stack}",
                },
                null
            );

        var live = tasks.Where(t => t.IsLive).ToList();
        if (service.Spec.Mode.IsJob && live.Count == 0)
            return ExplainIdleJob(state, service, tasks);
        if (live.Find(t => t.Observed.IsPaused) is { } paused)
            return (ExplainPaused(service, paused), null);
        var inService = live.Count(t => state.IsKnownInService(t));
        if (FindWorstTask(state, live) is { } worst)
        {
            var task = TaskExplainer.Explain(state, worst, now);
            var summary = $"{inService} of {live.Count} tasks are ready. {worst.Name}: {task.Summary}";
            var logTask = FindTaskWithLogs(state, worst);
            return (
                task with
                {
                    Subject = service.FullName,
                    State = worst.IsCrashLooping ? ServiceTask.CrashLoop : "degraded",
                    Summary = summary,
                },
                logTask
            );
        }

        if (ConflictingPortDetector.DescribeConflict(state, service) is { } held)
            return (ExplainPortConflict(service, inService, held), null);
        return ExplainSteadyState(state, service, tasks, live.Count, now);
    }

    private static (Explanation, ServiceTask?) ExplainIdleJob(Snapshot state, Service job, List<ServiceTask> tasks)
    {
        if (JobRunQueries.FindLatestRun(state, job) is not { } run)
            return (
                CreateExplanation(
                    job,
                    "waiting",
                    $"The job has not run yet{(job.Spec.Cron is { } cron ? $": it runs on the schedule {cron.Schedule}" : "")}."
                ),
                null
            );
        var word = run.State.ToString().ToLowerInvariant();
        return run.State is JobRunState.Failed or JobRunState.Cancelled
            ? (
                CreateExplanation(job, word, $"Run {run.Number} {word}. {run.Reason}") with
                {
                    Fix = $"Run it again: gantry job run {job.FullName}",
                },
                tasks.LastOrDefault(t => t.Run == run.Number)
            )
            : (
                CreateExplanation(
                    job,
                    word,
                    run.Reason is null ? $"Run {run.Number} {word}." : $"Run {run.Number} is {word}: {run.Reason}."
                ),
                null
            );
    }

    // The logs of a task that was replaced normally do not explain why its successor is waiting.
    private static ServiceTask? FindTaskWithLogs(Snapshot state, ServiceTask task) =>
        task is { State: >= TaskState.Starting, IsCrashLooping: false } ? task
        : state.FindPredecessor(task) is { } previous && (previous.HasFailed || !previous.IsStopRequested) ? previous
        : null;

    private static string FormatTaskCount(int count) => count == 1 ? "1 task is" : $"{count} tasks are";

    private static Explanation ExplainPaused(Service service, ServiceTask task) =>
        CreateExplanation(
            service,
            "degraded",
            $"The container of {task.Name} is paused and does not answer requests."
        ) with
        {
            Fix =
                $"If a volume backup paused it, wait for the backup. Otherwise run this on its node: docker unpause {task.Observed.ContainerId}",
        };

    private static Explanation ExplainPortConflict(Service service, int inService, string held) =>
        CreateExplanation(
            service,
            "degraded",
            $"{FormatTaskCount(inService)} ready, but {held}. The port is not published while it is in use."
        ) with
        {
            Fix =
                "Stop the other process or change its port; the port of the service is then published within seconds. Or publish another port.",
        };

    private static (Explanation, ServiceTask?) ExplainHalted(
        Snapshot state,
        Service service,
        List<ServiceTask> tasks,
        DateTimeOffset now
    )
    {
        var failed = tasks.LastOrDefault(t =>
            t.Revision == service.Revision
            && (t.State is TaskState.Failed or TaskState.Rejected || t.Observed.FailedItsCheck)
        );
        // A task that never ran has no exit code; the reason is then the one that stopped the update.
        var hasRun = failed?.Observed.ContainerId is not null;
        var old = tasks.Count(t => t.IsLive && t.Revision != service.Revision);
        var (description, other) = service.IsRollingBack ? ("rollback", "newer") : ("update", "previous");
        var retained = old switch
        {
            0 => $"no task of the {other} revision is left",
            1 => $"1 task of the {other} revision keeps running",
            _ => $"{old} tasks of the {other} revision keep running",
        };
        var explanation = CreateExplanation(
            service,
            "halted",
            $"The last {description} was stopped, and {retained}. {TaskExplainer.ToSentence(service.HaltReason ?? "")}"
        ) with
        {
            Facts = failed is null
                ? []
                :
                [
                    .. TaskExplanationDetailCollector
                        .Collect(state, failed, now)
                        .Where(f => hasRun || f.Name != TaskExplanationDetailCollector.LastExit),
                ],
            Fix = failed is null
                ? $"Fix the compose file and deploy again, or retry the update: gantry service update --force {service.FullName}"
                : TaskExitAdvisor.Suggest(state, failed),
        };
        return (explanation, failed);
    }

    private static (Explanation, ServiceTask?) ExplainSteadyState(
        Snapshot state,
        Service service,
        List<ServiceTask> tasks,
        int live,
        DateTimeOffset now
    )
    {
        if (live > 0)
        {
            var warnings = tasks.Where(t => t.IsLive).SelectMany(t => t.Observed.EngineWarnings).Distinct();
            var undone = service.Rollback is { IsRequested: false } ? service.Rollback : null;
            var ready = live == 1 ? "The only task is ready." : $"All {live} tasks are ready.";
            return (
                CreateExplanation(
                    service,
                    "running",
                    undone is null
                        ? ready
                        : $"{ready} The last update {(undone.IsReturn ? "has failed" : "was rolled back")}. {TaskExplainer.ToSentence(undone.Reason)}"
                ) with
                {
                    Fix = undone is null
                        ? null
                        : $"Correct the cause and deploy again. To see all failed tasks: gantry deployment inspect {service.Stack}",
                    Facts =
                    [
                        .. warnings.Select(w => new ExplanationDetail(TaskExplanationDetailCollector.EngineWarning, w)),
                    ],
                },
                null
            );
        }

        if (tasks.MaxBy(t => (t.EndedAt ?? t.CreatedAt, t.RestartCount)) is not { } last)
            return (ExplainNeverPlaced(state, service), null);
        if (service.WantedReplicas == 0 && service.Spec.Mode == ServiceMode.Replicated)
            return (CreateExplanation(service, "running", "The service has 0 replicas."), null);

        var explained = TaskExplainer.Explain(state, last, now);
        return (
            explained with
            {
                Subject = service.FullName,
                Summary = $"The service has no running task. {last.Name}: {explained.Summary}",
            },
            last
        );
    }

    private static Explanation ExplainNeverPlaced(Snapshot state, Service service)
    {
        if (!service.Spec.Mode.IsGlobal)
            return CreateExplanation(service, "running", "The service has 0 replicas.");
        return PendingTaskScheduler.DescribeNoEligibleNode(state, service) is { } missing
            ? CreateExplanation(
                service,
                "degraded",
                $"The service has no task, and is {TaskExplainer.ToSentence(missing)}"
            ) with
            {
                Fix = "Check the nodes: gantry node ls",
            }
            : CreateExplanation(service, "running", "The placement rules of the service exclude every node.");
    }

    // Tasks that cannot be placed or started come first, then failing ones, then those still in progress.
    private static ServiceTask? FindWorstTask(Snapshot state, List<ServiceTask> live) =>
        live.Where(t => t.IsCrashLooping || !state.IsKnownInService(t))
            .OrderBy(t => t.Observed.Health == TaskHealth.Unhealthy ? 0 : 1)
            .ThenByDescending(t => t.RestartCount)
            .ThenBy(t => t.State)
            .ThenBy(t => t.Slot)
            .FirstOrDefault();

    private static Explanation CreateExplanation(Service service, string word, string summary) =>
        new(service.FullName, word, summary, [], [], [], null);
}
