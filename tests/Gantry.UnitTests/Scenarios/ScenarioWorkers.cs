using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// Workers without an engine. The image's name says what becomes of a task: <c>app</c> runs, <c>crash</c> ends with 1
/// as soon as it runs, <c>job</c> ends with 0, <c>missing</c> cannot be pulled, the pull of <c>hanging</c> stalls,
/// <c>kept</c> runs and is known to be on its node from then on, <c>limited</c> runs without a limit that the engine
/// leaves out, <c>checked</c> has a health check that a scenario answers, <c>warm</c> becomes healthy by itself. On its
/// route's port, <c>server</c> listens at once, <c>late</c> after a while, and <c>behind</c> while its sidecar runs.
/// </summary>
/// <param name="inbox">The inbox of the current manager.</param>
/// <param name="answers">Whether a node is connected.</param>
internal sealed class ScenarioWorkers(
    StateStore store,
    TimeProvider time,
    Func<TaskStatusInbox> inbox,
    Func<NodeId, bool> answers
)
{
    private static readonly TimeSpan PullSilence = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LateListenTime = TimeSpan.FromSeconds(8);

    private int _addresses;

    /// <summary>Selects the tasks that exit with 1 as soon as they run, whatever their image.</summary>
    public Func<ServiceTask, bool> Crashes { get; set; } = _ => false;

    /// <summary>Whether a client would get an answer from the task. The manager's opinion does not count.</summary>
    public bool IsListening(Snapshot state, ServiceTask task)
    {
        if (task.State != TaskState.Running || Crashes(task))
            return false;
        return GetImage(state, task) switch
        {
            "late" => GetUptime(task) >= LateListenTime,
            "behind" => state.Tasks.Any(other => other.HostTask == task.Id && other.State == TaskState.Running),
            "crash" => false,
            _ => true,
        };
    }

    /// <summary>Moves every task one step towards its desired state.</summary>
    public async Task StepAsync(CancellationToken ct)
    {
        foreach (
            var task in store
                .Current.Tasks.Where(t => t.State >= TaskState.Assigned && t.NodeId is { } node && answers(node))
                .ToList()
        )
        {
            if (Next(task) is { } observed)
                await ReportAsync(task, observed, ct);
        }
    }

    /// <param name="node">Null: the newest task of that name, wherever it is.</param>
    public async Task ExitAsync(string name, int code, string? node, CancellationToken ct)
    {
        var task = Running(name, node is null ? null : store.Current.FindNode(node)?.Id);
        var state = code == 0 ? TaskState.Complete : TaskState.Failed;
        await ReportAsync(task, Now(task, state, $"Exited with code {code}.") with { ExitCode = code }, ct);
    }

    /// <summary>Kills the running task of one revision, for slots that run two.</summary>
    public async Task KillAsync(string name, int revision, CancellationToken ct)
    {
        var task = store.Current.Tasks.First(t =>
            Is(t, name) && t.Revision == revision && t.State == TaskState.Running
        );
        await ReportAsync(task, Now(task, TaskState.Failed, "Exited with code 137.") with { ExitCode = 137 }, ct);
    }

    public async Task SetHealthAsync(string name, TaskHealth health, string output, CancellationToken ct)
    {
        var task = store
            .Current.Tasks.Where(t =>
                Is(t, name) && t is { State: TaskState.Running, Observed.Health: not TaskHealth.None }
            )
            .MaxBy(t => t.CreatedAt)
            ?? Running(name);
        var message = output.Length > 0 ? output : task.Observed.HealthOutput;
        await ReportAsync(
            task,
            Now(task, TaskState.Running, "Running.") with
            {
                Health = health,
                HealthOutput = message,
            },
            ct
        );
    }

    /// <param name="name">The task name. For a global service, the service name, which selects its last task.</param>
    private ServiceTask Running(string name, NodeId? on = null) =>
        store
            .Current.GetTasks(store.Current.Tasks.First(t => Is(t, name)).ServiceId)
            .Last(t => Is(t, name) && t.State == TaskState.Running && (on ?? t.NodeId) == t.NodeId);

    private static bool Is(ServiceTask task, string name) =>
        (task.Slot > 0 ? task.Name : $"{task.Stack}_{task.Service}") == name;

    private static string GetImage(Snapshot state, ServiceTask task) =>
        state.FindRevision(task.ServiceId, task.Revision)?.Container.Image ?? "";

    private TimeSpan GetUptime(ServiceTask task) => time.GetUtcNow() - task.Observed.StartedAt ?? TimeSpan.Zero;

    private async Task ReportAsync(ServiceTask task, ObservedTaskStatus observed, CancellationToken ct)
    {
        var node = task.NodeId ?? throw new InvalidOperationException($"{task.Name} has no node.");
        await store.UpdateAsync(tx => inbox().Apply(tx, [(node, new ReportedTaskStatus(task.Id, observed))]), ct);
    }

    private ObservedTaskStatus? Next(ServiceTask task)
    {
        var image = task.State == TaskState.Running && Crashes(task) ? "crash" : GetImage(store.Current, task);
        if (task.HasEnded)
            return task is { Desired: DesiredTaskState.Remove, Observed.IsContainerGone: false }
                ? task.Observed with
                {
                    IsContainerGone = true,
                }
                : null;
        if (task.Desired >= DesiredTaskState.Shutdown)
            return Now(task, TaskState.Shutdown, "Stopped.");
        return task.State < TaskState.Ready && VolumeProblem.Find(store.Current, task) is not null
            ? null
            : Advance(task, image);
    }

    private ObservedTaskStatus? Advance(ServiceTask task, string image)
    {
        return (task.State, image) switch
        {
            (< TaskState.Ready, "missing") => Now(task, TaskState.Failed, "The engine could not pull 'missing'."),
            (TaskState.Preparing, "hanging") when time.GetUtcNow() - task.Observed.PullingSince < PullSilence => null,
            (TaskState.Preparing, "hanging") => Now(
                task,
                TaskState.Rejected,
                "The pull of image 'hanging' stalled."
            ) with
            {
                PullingSince = null,
            },
            (< TaskState.Ready, "hanging") => Now(task, TaskState.Preparing, "Pulling hanging.") with
            {
                PullingSince = time.GetUtcNow(),
            },
            (< TaskState.Ready, "limited") => Now(task, TaskState.Ready, "Ready to start.") with
            {
                EngineWarnings = ["Weight discarded."],
            },
            (< TaskState.Ready, "kept") => Now(task, TaskState.Ready, "Ready to start.") with { ContainerId = "c" },
            (< TaskState.Ready, _) => Now(task, TaskState.Ready, "Ready to start."),
            (TaskState.Ready, _) when task.Desired == DesiredTaskState.Ready => null,
            (TaskState.Ready, "server" or "late" or "behind") => CreateRunningStatus(task) with
            {
                IsPortClosed = true,
                Ports = new TaskPorts(),
            },
            (TaskState.Running, "server" or "late" or "behind") => CheckPort(task),
            (TaskState.Running, "warm") => CheckHealth(task),
            (TaskState.Ready, "checked" or "warm") => CreateRunningStatus(task) with { Health = TaskHealth.Starting },
            (TaskState.Ready, _) => CreateRunningStatus(task),
            (TaskState.Running, "crash") => Now(task, TaskState.Failed, "Exited with code 1.") with { ExitCode = 1 },
            (TaskState.Running, "job") => Now(task, TaskState.Complete, "Exited with code 0.") with { ExitCode = 0 },
            _ => null,
        };
    }

    private ObservedTaskStatus? CheckPort(ServiceTask task)
    {
        var isListening = IsListening(store.Current, task);
        if (isListening != task.Observed.IsPortClosed)
            return null;
        return Now(task, TaskState.Running, "Running.") with
        {
            IsPortClosed = !isListening,
            Ports = new TaskPorts { Listening = isListening ? [80] : [] },
        };
    }

    private ObservedTaskStatus? CheckHealth(ServiceTask task) =>
        task.Observed.Health == TaskHealth.Starting && GetUptime(task) >= WarmUpTime
            ? Now(task, TaskState.Running, "Running.") with
            {
                Health = TaskHealth.Healthy,
            }
            : null;

    private ObservedTaskStatus CreateRunningStatus(ServiceTask task) =>
        Now(task, TaskState.Running, "Running.") with
        {
            StartedAt = time.GetUtcNow(),
            Addresses = [new TaskAddress($"{task.Stack}_default", $"10.200.{++_addresses / 256}.{_addresses % 256}")],
        };

    private ObservedTaskStatus Now(ServiceTask task, TaskState state, string message) =>
        task.Observed with
        {
            State = state,
            Message = message,
            At = time.GetUtcNow(),
        };
}
