using Gantry.Model.Tasks;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>The next action of a worker for a task. A closed set: the constructor is private.</summary>
internal abstract record TaskRunnerStep
{
    private TaskRunnerStep() { }

    /// <summary>Prepare the image, networks and volumes, and create the container.</summary>
    public sealed record Prepare : TaskRunnerStep;

    public sealed record Start : TaskRunnerStep;

    /// <summary>Send the stop signal, and kill after the grace period.</summary>
    public sealed record Stop : TaskRunnerStep;

    /// <summary>Remove the stopped container from the engine.</summary>
    public sealed record Remove : TaskRunnerStep;

    /// <summary>Nothing to do on the engine: only report the task's state.</summary>
    public sealed record ReportState(TaskState State, string Message, bool IsContainerGone = false) : TaskRunnerStep;

    /// <summary>
    /// Decides the next step. Pure and idempotent: after a crash the worker asks again and gets the same answer.
    /// </summary>
    /// <param name="observed">The last reported state.</param>
    /// <param name="container">The task's container, or null if the engine has none.</param>
    public static TaskRunnerStep Decide(DesiredTaskState desired, TaskState observed, ObservedTaskContainer? container)
    {
        if (observed.IsTerminal())
            return DecideWhenEnded(desired, observed, container);
        return desired <= DesiredTaskState.Running
            ? DecideWhenLive(desired, observed, container)
            : DecideWhenLeaving(observed, container);
    }

    private static TaskRunnerStep DecideWhenLive(
        DesiredTaskState desired,
        TaskState observed,
        ObservedTaskContainer? container
    ) =>
        container switch
        {
            // The task already had a container. A second one would run the payload twice: a new task replaces it
            // instead.
            null when observed >= TaskState.Ready => new ReportState(
                TaskState.Failed,
                "The container was removed outside of Gantry.",
                IsContainerGone: true
            ),
            null => new Prepare(),
            { Phase: ContainerPhase.Created, Error: { } error } => new ReportState(
                TaskState.Failed,
                $"Could not start: {error}"
            ),
            { Phase: ContainerPhase.Created } when desired == DesiredTaskState.Ready && observed <= TaskState.Ready =>
                new ReportState(TaskState.Ready, "Ready to start."),
            { Phase: ContainerPhase.Created } => new Start(),
            { Phase: ContainerPhase.Running } => new ReportState(TaskState.Running, "Running."),
            { IsInterrupted: true } => new ReportState(
                TaskState.Failed,
                "Interrupted: it exited with code 0 after a signal, or before a restart of Docker."
            ),
            { ExitCode: 0 } => new ReportState(TaskState.Complete, "Exited with code 0."),
            { OomKilled: true, ExitCode: var code } => new ReportState(
                TaskState.Failed,
                $"Killed for exceeding its memory limit (exit code {code})."
            ),
            { ExitCode: var code } => new ReportState(TaskState.Failed, $"Exited with code {code}."),
        };

    private static TaskRunnerStep DecideWhenLeaving(TaskState observed, ObservedTaskContainer? container) =>
        container switch
        {
            null => new ReportState(
                TaskState.Shutdown,
                observed < TaskState.Running ? "Stopped before it started." : "Stopped.",
                IsContainerGone: true
            ),
            { Phase: ContainerPhase.Running } => new Stop(),
            { Phase: ContainerPhase.Created } => new Remove(),
            { ExitCode: var code } => new ReportState(TaskState.Shutdown, $"Stopped with exit code {code}."),
        };

    private static TaskRunnerStep DecideWhenEnded(
        DesiredTaskState desired,
        TaskState observed,
        ObservedTaskContainer? container
    ) =>
        container switch
        {
            null => new ReportState(observed, "", IsContainerGone: true),
            // Somebody started a dead task's container by hand. States never go back, so stop it again.
            { Phase: ContainerPhase.Running } => new Stop(),
            _ when desired == DesiredTaskState.Remove => new Remove(),
            _ => new ReportState(observed, ""),
        };
}
