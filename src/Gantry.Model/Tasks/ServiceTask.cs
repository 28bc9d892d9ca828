using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Model.Tasks;

/// <summary>One run of one replica. Named ServiceTask to avoid confusion with System.Threading.Tasks.Task.</summary>
/// <param name="Slot">1-based replica number; 0 for a global service, where the node is the slot.</param>
/// <param name="Revision">Which <see cref="ServiceRevision"/> it runs.</param>
/// <param name="Desired">
/// Written only by the manager; <paramref name="Observed"/> is written by the worker once a node is assigned.
/// </param>
public sealed record ServiceTask(
    TaskId Id,
    ServiceId ServiceId,
    string Stack,
    string Service,
    int Slot,
    int Revision,
    NodeId? NodeId,
    DesiredTaskState Desired,
    ObservedTaskStatus Observed,
    DateTimeOffset CreatedAt
)
{
    /// <summary>Resources that the scheduler reserves for it on its node until it has ended.</summary>
    public ComputeResources Reservation
    {
        get;
        init => field = value ?? ComputeResources.None;
    } = ComputeResources.None;

    /// <summary>The number of the task's <see cref="Jobs.JobRun"/>; null if its service is not a job.</summary>
    public int? Run { get; init; }

    /// <summary>
    /// The scheduler does not place it before this time: crash-loop back-off, limited to the maximum after a clock
    /// jump.
    /// </summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>
    /// How many times in a row this slot was refilled since a task was last in service for a minute. For a job, how
    /// many tasks of the slot have failed in this run.
    /// </summary>
    public int RestartCount { get; init; }

    /// <summary>
    /// Its slot was refilled several times in a row because its tasks failed soon after their start. False again once
    /// it was in service for a minute.
    /// </summary>
    public bool IsCrashLooping { get; init; }

    /// <summary>When the manager first saw it in service, or again after a restart in place or when its port opened, on the manager's clock.</summary>
    public DateTimeOffset? InServiceSince { get; init; }

    /// <summary>When the manager saw it exit or turn unhealthy. Null before that, and once it is ready again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? OutOfServiceSince { get; init; }

    /// <summary>The addresses that its exited container gets back at a restart. Null while it runs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<TaskAddress>? ReservedAddresses { get; init; }

    /// <summary>Its latest restarts in place, oldest first. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<RecordedRestart>? Restarts { get; init; }

    /// <summary>Written by the reconciler. Null while its worker asks for no restart.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RestartVerdict? RestartVerdict { get; init; }

    /// <summary>When the manager saw it end, on the manager's clock.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>
    /// Whether the task was stopped although it was healthy: its slot was no longer needed, or moves. Its end is not a
    /// failure, and the slot starts afresh when it is filled again.
    /// </summary>
    public bool IsStopRequested { get; init; }

    /// <summary>
    /// When the manager gave the task up because its node was lost: another task may take its slot. Its process may
    /// still be running, and reports from its worker still count. Null: not lost.
    /// </summary>
    public DateTimeOffset? LostAt { get; init; }

    /// <summary>
    /// The task whose namespaces or volumes this sidecar task uses; null for other tasks. The sidecar stops when its
    /// host task stops.
    /// </summary>
    public TaskId? HostTask { get; init; }

    /// <summary>
    /// Whether it runs the steps of <c>pre_start</c> that run once for all replicas. Null: there are none, or the task
    /// waits for the decision. Written by the reconciler.
    /// </summary>
    public bool? RunsSharedPreStart { get; init; }

    /// <summary>The task is to move to a better node while it runs. Null: it stays.</summary>
    public TaskMove? Move { get; init; }

    /// <summary>The hostname of its slot, for a task with data of its own whose file sets none; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Hostname { get; init; }

    /// <summary>The <see cref="Nodes.Node.WorkerProcess"/> that last reported on the task.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ReportedBy { get; init; }

    /// <summary>The state of tasks, services and stacks that restart again and again.</summary>
    public const string CrashLoop = "crash loop";

    /// <summary>The state of a task whose container has exited, and is to be restarted in place.</summary>
    public const string Restarting = "restarting";

    public TaskState State => Observed.State;

    public bool HasEnded => Observed.State.IsTerminal();

    public bool IsLost => LostAt is not null;

    /// <summary>
    /// The state shown to users: <c>lost</c> when its current state is unknown, <c>crash loop</c> while its slot is in
    /// one.
    /// </summary>
    public string StateWord =>
        this is { IsLost: true, HasEnded: false } ? "lost"
        : this is { IsCrashLooping: true, IsLive: true } ? CrashLoop
        : this is { IsLive: true, Observed: { HasExited: true, RestartRequestedAt: not null } } ? Restarting
        : State.ToDisplayString();

    /// <summary>Whether the task has ended, or its node is lost: nothing waits for it any more.</summary>
    public bool IsOver => HasEnded || IsLost;

    /// <summary>
    /// Whether the task finished successfully, and no other task is doing its work again because its node was lost.
    /// </summary>
    public bool HasCompleted => State == TaskState.Complete && !IsLost;

    /// <summary>Meant to run or to wait in state ready, and has not ended: it occupies its slot.</summary>
    public bool IsLive => Desired <= DesiredTaskState.Running && !IsOver;

    /// <summary>Waits for the scheduler, or for the end of its back-off.</summary>
    public bool WantsNode => IsLive && State < TaskState.Assigned;

    /// <summary>Whether it holds resources on its node: it is assigned, and its process may still be running.</summary>
    public bool HoldsResources => NodeId is not null && State >= TaskState.Assigned && !HasEnded;

    /// <summary>May be sent traffic.</summary>
    public bool IsInService => IsLive && Observed.IsReady;

    /// <summary>Whether the task receives traffic.</summary>
    /// <param name="onlyRevision">The service's <see cref="Services.Service.ServingRevision"/>.</param>
    public bool IsServing(int? onlyRevision) => IsInService && (onlyRevision ?? Revision) == Revision;

    /// <summary>
    /// Returns the tasks of a service that receive traffic. Paused tasks are included only if there are no others:
    /// waiting for a backup to end is better than a refused connection.
    /// </summary>
    /// <inheritdoc cref="IsServing" path="/param"/>
    public static List<ServiceTask> FilterServing(IEnumerable<ServiceTask> tasks, int? onlyRevision)
    {
        var serving = tasks.Where(t => t.IsServing(onlyRevision)).ToList();
        if (serving.Exists(t => !t.Observed.IsPaused))
            serving.RemoveAll(t => t.Observed.IsPaused);
        return serving;
    }

    /// <summary><c>stack_service.slot</c>, or <c>stack_service.node</c> for a global service.</summary>
    public string Name => Slot > 0 ? $"{Stack}_{Service}.{Slot}" : $"{Stack}_{Service}.{NodeId}";
}

/// <summary>
/// Marks a running task that is to move to a better node: its replacement is prepared there, then the task stops.
/// </summary>
/// <param name="Since">The time at which the move began, on the manager's clock.</param>
public sealed record TaskMove(NodeId To, DateTimeOffset Since);

/// <summary>A restart of a task's container in place.</summary>
/// <param name="At">When the manager learned of it, on the manager's clock.</param>
/// <param name="TimeInService">That of the process before it.</param>
/// <param name="IsInterruption">The container had not failed, but was stopped, as by a reboot.</param>
public sealed record RecordedRestart(DateTimeOffset At, TimeSpan TimeInService, bool IsInterruption = false);
