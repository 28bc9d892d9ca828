using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;

namespace Gantry.Wire;

/// <summary>A task as assigned to its worker: what to run, and the desired state.</summary>
/// <param name="SpecHash">Set as a label on the container.</param>
/// <param name="Observed">
/// The newest state stored by the manager: a task that has already run never gets a second container.
/// </param>
/// <param name="Image">The image to run: the pinned digest, or the spec's image if none is pinned.</param>
public sealed record AssignedTask(
    TaskId Id,
    string Stack,
    string Service,
    ServiceId ServiceId,
    int Slot,
    int Revision,
    string SpecHash,
    string Image,
    ContainerSpec Container,
    DesiredTaskState Desired,
    TaskState Observed
)
{
    /// <summary>
    /// The <see cref="ObservedTaskStatus.ImageContent"/> that another image must have to run instead.
    /// </summary>
    public string? ImageContent { get; init; }

    /// <summary>
    /// How long a stopping task may keep serving the connections that are open to it before it gets the stop signal.
    /// Null: it is stopped at once.
    /// </summary>
    public TimeSpan? DrainFor { get; init; }

    /// <summary>
    /// Whether other nodes may still route to this stopping task, because they have not yet applied its removal.
    /// </summary>
    public bool IsAnnounced { get; init; }

    /// <inheritdoc cref="Service.AwaitsClient"/>
    public bool AwaitsClient { get; init; }

    /// <summary>
    /// The task runs to completion, and must not start yet. The worker reports <see cref="TaskState.Starting"/>, and
    /// the manager clears this once it has stored that, unless the task is being replaced.
    /// </summary>
    public bool AwaitsStartApproval { get; init; }

    /// <summary>For a sidecar: name of the container whose namespaces or volumes it uses. Null for others.</summary>
    public string? HostContainer { get; init; }

    /// <summary>
    /// How long after the last contact with a manager the worker stops the task on its own; null: never.
    /// </summary>
    public TimeSpan? StopAfter { get; init; }

    /// <summary>How the worker restarts the container in place. Null: it never does.</summary>
    public RestartPolicy? LocalRestartPolicy { get; init; }

    /// <summary>Null without a <see cref="LocalRestartPolicy"/>.</summary>
    public RestartRules? RestartRules { get; init; }

    /// <summary>The answer to the worker's latest request; null until there is one.</summary>
    public RestartVerdict? RestartVerdict { get; init; }

    /// <inheritdoc cref="ServiceTask.RestartCount"/>
    public int RestartCount { get; init; }

    /// <summary>The restarts that the manager has stored, so that a new worker process continues the count.</summary>
    public LocalRestartStatus? LocalRestarts { get; init; }

    /// <summary>
    /// The only access to the node that its container may get. Null: any, from a manager that does not record it.
    /// </summary>
    /// <inheritdoc cref="Stack.GrantedAccess"/>
    public IReadOnlyList<string>? GrantedAccess { get; init; }

    /// <inheritdoc cref="Stack.PlainVolumes"/>
    public IReadOnlyList<string>? PlainVolumes { get; init; }

    /// <inheritdoc cref="Stack.PlainNetworks"/>
    public IReadOnlyList<string>? PlainNetworks { get; init; }

    /// <summary>Its <see cref="AnonymousVolume"/>s are named after its slot, so that the next task gets them.</summary>
    public bool KeepsAnonymousVolumes { get; init; }

    /// <summary>
    /// It must not start while a container that it replaces still writes to one of its volumes or folders.
    /// </summary>
    public bool NeedsExclusiveStorage { get; init; }

    /// <summary>In spite of that, it may start beside the running task of its slot, unless their storage has a store.</summary>
    public bool MayOverlap { get; init; }

    /// <summary>The main port of its service, for <see cref="ObservedTaskStatus.IsPortClosed"/>; null without one.</summary>
    public int? RoutePort { get; init; }

    /// <summary>The ports of its routes and sidecars, for <see cref="ObservedTaskStatus.Ports"/>; null without any.</summary>
    public IReadOnlyList<int>? RoutePorts { get; init; }

    /// <summary>The names and kinds of the dangers that its stack's revision has accepted; null for none, and once it is prepared.</summary>
    public IReadOnlyList<string>? AcceptedDangers { get; init; }

    /// <summary>How many running tasks use its network. One of them may be what listens on <see cref="RoutePort"/>.</summary>
    public int NetworkSidecars { get; init; }

    /// <summary>Whether its service has one replica and a virtual address. The container then resolves that name to itself.</summary>
    public bool IsOnlyReplica { get; init; }

    /// <summary>See <see cref="LogOwner"/>. Null if its stack is gone.</summary>
    public DateTimeOffset? StackCreatedAt { get; init; }

    /// <inheritdoc cref="ServiceTask.Run"/>
    public int? Run { get; init; }

    /// <summary>12 letters of the id: enough to be unique on a node, and short enough to read.</summary>
    private const int ShortIdLength = 12;

    /// <summary>
    /// The container's name on the engine. It is always the same for a task, so that a second container cannot be
    /// created.
    /// </summary>
    public string ContainerName => FormatContainerName(Stack, Service, Slot, Id);

    /// <summary>
    /// The values of all <see cref="SwarmPlaceholderExpander.Fields"/> but the node's platform, which its engine
    /// reports.
    /// </summary>
    /// <param name="slot">0 for a global service.</param>
    public static Dictionary<string, string> GetPlaceholders(
        TaskId id,
        int slot,
        ServiceId serviceId,
        string stack,
        string service,
        NodeId node,
        string nodeName
    ) =>
        new()
        {
            [SwarmPlaceholderExpander.ServiceId] = $"{serviceId}",
            [SwarmPlaceholderExpander.ServiceName] = $"{stack}_{service}",
            [SwarmPlaceholderExpander.NodeId] = $"{node}",
            [SwarmPlaceholderExpander.NodeHostname] = nodeName,
            [SwarmPlaceholderExpander.TaskId] = $"{id}",

            // In Swarm, the task's name is also its container's.
            [SwarmPlaceholderExpander.TaskName] = FormatContainerName(stack, service, slot, id),

            // source: swarmkit template/context.go, for global services
            [SwarmPlaceholderExpander.TaskSlot] = slot > 0 ? $"{slot}" : $"{node}",
        };

    public static string FormatContainerName(string stack, string service, int slot, TaskId id) =>
        slot > 0
            ? $"{stack}-{service}.{slot}.{id.ToString()[..ShortIdLength]}"
            : $"{stack}-{service}.{id.ToString()[..ShortIdLength]}";

    /// <summary>How long after each start a container that has not been healthy since is still reported as starting; null for no such time.</summary>
    public TimeSpan? StartTimeout { get; init; }
}
