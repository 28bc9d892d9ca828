using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Model.Wire;

/// <summary>
/// What one worker should run. The first message of a session is the full set; later ones contain the changes: new or
/// changed tasks, ids of removed ones, and the complete networks, volumes and routes if any of them changed.
/// </summary>
/// <param name="Term">The leader's term; a message with a lower term than seen before is refused.</param>
/// <param name="Version">Counts the messages of a session from 1; after a gap the worker requests the full set.</param>
/// <param name="IsFull">True: anything not listed here must be removed.</param>
public sealed record Assignments(long Term, long Version, bool IsFull, IReadOnlyList<AssignedTask> Tasks, IReadOnlyList<TaskId> Gone)
{
    /// <summary>Null: unchanged.</summary>
    public IReadOnlyList<AssignedNetwork>? Networks { get; init; }

    /// <summary>Null: unchanged.</summary>
    public IReadOnlyList<AssignedPortRoute>? Routes { get; init; }

    /// <summary>What the node's ingress answers. Null: unchanged.</summary>
    public IngressConfig? Ingress { get; init; }

    /// <summary>Volumes that must exist before their tasks. Null: unchanged.</summary>
    public IReadOnlyList<VolumeSpec>? Volumes { get; init; }

    /// <summary>Names of volumes to remove from this node. Null: unchanged.</summary>
    public IReadOnlyList<string>? VolumesToRemove { get; init; }

    /// <summary>How this node's containers reach those of others. Null: unchanged.</summary>
    public AssignedMesh? Mesh { get; init; }

    /// <summary>Images that services still refer to, which image garbage collection must keep. Null: unchanged.</summary>
    public IReadOnlyList<string>? ImagesToKeep { get; init; }
}

/// <summary>A task as assigned to its worker: what to run, and the desired state.</summary>
/// <param name="SpecHash">Set as a label on the container.</param>
/// <param name="Observed">The newest state stored by the manager: a task that has already run never gets a second container.</param>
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
    TaskState Observed)
{
    /// <summary>The <see cref="ObservedTaskStatus.ImageContent"/> that another image must have to run instead.</summary>
    public string? ImageContent { get; init; }

    /// <summary>
    /// How long a stopping task may keep serving the connections that are open to it before it gets the stop signal. Null: it
    /// is stopped at once.
    /// </summary>
    public TimeSpan? DrainFor { get; init; }

    /// <summary>For a stopping task: other nodes may still lead clients to it, because they have not applied yet that it leaves.</summary>
    public bool IsAnnounced { get; init; }

    /// <inheritdoc cref="Service.AwaitsClient"/>
    public bool AwaitsClient { get; init; }

    /// <summary>For a sidecar: name of the container whose namespaces or volumes it uses. Null for others.</summary>
    public string? HostContainer { get; init; }

    /// <summary>How long after the last contact with a manager the worker stops the task on its own; null: never.</summary>
    public TimeSpan? StopAfter { get; init; }

    /// <summary>The only access to the node that its container may get. Null: any, from a manager that does not record it.</summary>
    /// <inheritdoc cref="Stacks.Stack.GrantedAccess"/>
    public IReadOnlyList<string>? GrantedAccess { get; init; }

    /// <inheritdoc cref="Stacks.Stack.PlainVolumes"/>
    public IReadOnlyList<string>? PlainVolumes { get; init; }

    /// <inheritdoc cref="Stacks.Stack.PlainNetworks"/>
    public IReadOnlyList<string>? PlainNetworks { get; init; }

    /// <summary>Its <see cref="AnonymousVolume"/>s are named after its slot, so that the next task gets them.</summary>
    public bool KeepsAnonymousVolumes { get; init; }

    /// <summary>It must not start while a container that it replaces still writes to one of its volumes or folders.</summary>
    public bool NeedsExclusiveStorage { get; init; }

    /// <summary>12 letters of the id: enough to be unique on a node, and short enough to read.</summary>
    private const int IdLettersInNames = 12;

    /// <summary>
    /// The container's name on the engine. It is always the same for a task, so that a second container cannot be
    /// created.
    /// </summary>
    public string ContainerName => NameOf(Stack, Service, Slot, Id);

    /// <summary>The values of all <see cref="SwarmPlaceholderExpander.Fields"/> but the node's platform, which its engine tells.</summary>
    /// <param name="slot">0 for a global service.</param>
    public static Dictionary<string, string> PlaceholdersOf(TaskId id, int slot, ServiceId serviceId, string stack, string service, NodeId node, string nodeName) => new()
    {
        [SwarmPlaceholderExpander.ServiceId] = $"{serviceId}",
        [SwarmPlaceholderExpander.ServiceName] = $"{stack}_{service}",
        [SwarmPlaceholderExpander.NodeId] = $"{node}",
        [SwarmPlaceholderExpander.NodeHostname] = nodeName,
        [SwarmPlaceholderExpander.TaskId] = $"{id}",

        // In Swarm, the task's name is also its container's.
        [SwarmPlaceholderExpander.TaskName] = NameOf(stack, service, slot, id),

        // source: swarmkit template/context.go, for global services
        [SwarmPlaceholderExpander.TaskSlot] = slot > 0 ? $"{slot}" : $"{node}",
    };

    public static string NameOf(string stack, string service, int slot, TaskId id) => slot > 0
        ? $"{stack}-{service}.{slot}.{id.ToString()[..IdLettersInNames]}"
        : $"{stack}-{service}.{id.ToString()[..IdLettersInNames]}";
}

/// <summary>A published port of a service and the containers that may receive its traffic, on whatever node they run.</summary>
/// <param name="HostIp">The only address to listen on; null means every address.</param>
public sealed record AssignedPortRoute(
    string Stack,
    string Service,
    int Published,
    string Protocol,
    string? HostIp,
    IReadOnlyList<PortRouteBackend> Backends);

/// <param name="IsRemote">It runs on another node.</param>
public sealed record PortRouteBackend(string Address, int Port, bool IsRemote = false);

/// <summary>A message from the manager to a worker: exactly one member is set.</summary>
public sealed record ManagerToWorkerMessage(Assignments? Assignments = null, WorkerStreamRequest? Stream = null);

/// <summary>All nodes between which containers reach each other, the receiver itself included.</summary>
/// <param name="IsEncrypted">False: the nodes are on one trusted network, and route packets to each other's addresses.</param>
public sealed record AssignedMesh(bool IsEncrypted, IReadOnlyList<MeshNode> Nodes);

/// <summary>A node as others reach it.</summary>
/// <param name="Address">IP address or host name.</param>
/// <param name="Range">The node's part of the address pool, CIDR.</param>
public sealed record MeshNode(NodeId Id, string Name, string Address, string Range)
{
    /// <summary>WireGuard's public key, base64. Null: the node has none, so others reach it only without encryption.</summary>
    public string? PublicKey { get; init; }

    /// <summary>Further addresses of its containers, in subnets that files set for all nodes, CIDR. Two nodes never have the same.</summary>
    public IReadOnlyList<string> Blocks { get; init => field = value ?? []; } = [];

    /// <summary>The same for IPv6. Workers of earlier releases know only <see cref="Blocks"/>.</summary>
    public IReadOnlyList<string> Ipv6Blocks { get; init => field = value ?? []; } = [];

    /// <summary>UDP port on which it receives WireGuard packets.</summary>
    public int Port { get; init; }
}
