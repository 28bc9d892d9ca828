using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Everything assigned to one node, and what has changed since the last update sent to it. Pure.</summary>
internal sealed record NodeAssignments(
    IReadOnlyDictionary<TaskId, AssignedTask> Tasks,
    IReadOnlyList<AssignedNetwork> Networks,
    IReadOnlyList<AssignedPortRoute> Routes,
    AssignedMesh Mesh,
    IReadOnlyList<VolumeSpec> Volumes,
    IReadOnlyList<string> VolumesToRemove,
    IReadOnlyList<string> ImagesToKeep
)
{
    public IngressConfig Ingress { get; private init; } = IngressConfig.None;

    private IReadOnlyList<string> SpareImages { get; init; } = [];

    private AssignmentInputs? Inputs { get; init; }

    private object? IngressMark { get; init; }

    private object? TasksMark { get; init; }

    private object? PortsMark { get; init; }

    public static NodeAssignments Build(ClusterWideAssignments shared, NodeId node)
    {
        var state = shared.State;
        var tasks = state
            .GetTasksOnNode(node)
            .Where(t => t.State >= TaskState.Assigned && !t.Observed.IsContainerGone)
            .ToList();
        var assigned = tasks
            .Where(task => !VolumeFillOrder.MustWait(state, task))
            .Select(task => CreateTask(state, task))
            .OfType<AssignedTask>()
            .ToDictionary(task => task.Id);
        var networks = tasks
            .Where(t => !t.HasEnded)
            .SelectMany(t => state.FindRevision(t.ServiceId, t.Revision)?.Container.Networks ?? [])
            .Select(n => n.Network)
            .Distinct()
            .Order(StringComparer.Ordinal);
        return new NodeAssignments(
            assigned,
            [
                .. networks
                    .Select(n => state.FindNetwork(n))
                    .OfType<Network>()
                    .Select(n => ToAssignment(shared, n, node)),
            ],
            shared.Ports.GetForNode(node),
            shared.Mesh.Mesh,
            [.. shared.GetNodeVolumes(node).Where(v => !v.IsRemoved).Select(v => v.GetNodeSpec(node))],
            [.. shared.GetNodeVolumes(node).Where(v => v.IsRemoved).Select(v => v.Name)],
            shared.ImagesToKeep
        )
        {
            Ingress = shared.Ingress.GetForNode(node),
            SpareImages = shared.SpareImages,
            Inputs = shared.Inputs,
            IngressMark = shared.Ingress.Mark,
            TasksMark = state.GetNodeChangeToken(node),
            PortsMark = shared.Ports.Mark,
        };
    }

    /// <returns>Null if the task's revision no longer exists.</returns>
    public static AssignedTask? CreateTask(Snapshot state, ServiceTask task)
    {
        if (state.FindRevision(task.ServiceId, task.Revision) is not { } revision)
            return null;
        var (service, stack) = (state.Find(task.ServiceId), state.FindStack(task.Stack));
        var assigned = ApplyPreStartDecision(ToAssignment(task, revision, service), task);
        return AddRestartRules(assigned, state, task, service) with
        {
            Container = ProjectVolumeRules.WithCurrentFiles(
                state,
                task.Stack,
                ExpandVolumeNames(assigned.Container, task)
            ),
            HostContainer = FindHostContainer(state, task),
            StackCreatedAt = stack?.CreatedAt,
            Run = task.Run,
            GrantedAccess = stack?.GrantedAccess,
            PlainVolumes = stack?.PlainVolumes,
            PlainNetworks = stack?.PlainNetworks,
            AwaitsStartApproval = AwaitsStartApproval(state, task, service),
            StartTimeout = FindStartTimeout(task, service),
            RoutePort = service?.FileSpec.FindMainPort(),
            RoutePorts = FindRoutePorts(service),
            HasNetworkSidecar = HasNetworkSidecar(state, service, task),
            IsOnlyReplica = IsOnlyReplica(service),
            KeepsAnonymousVolumes = task.Run is null,
            NeedsExclusiveStorage = service is not null && StorageSharing.NeedsHandover(service),
            DrainFor = GetDrainTimeout(state, task, service),
        };
    }

    /// <summary>
    /// Whether the node has or is about to get a task that has not ended and whose image, as named in its file, is from
    /// this registry.
    /// </summary>
    /// <param name="stack">The stack of the task; null for any.</param>
    public static bool NeedsRegistry(Snapshot state, NodeId node, string registryHost, string? stack) =>
        FindPresentAndArriving(state, node)
            .Any(task =>
                task.HoldsResources
                && (stack is null || task.Stack == stack)
                && state.FindRevision(task.ServiceId, task.Revision) is { } revision
                && revision
                    .Container.GetImages()
                    .Any(image => ImageReferenceParser.GetRegistryHost(image) == registryHost)
            );

    /// <summary>
    /// Whether the node has a task that has not ended and that gets this version of a secret or config.
    /// </summary>
    public static bool Uses(Snapshot state, NodeId node, SecretKind kind, string name, int version) =>
        state
            .GetTasksOnNode(node)
            .Any(task =>
                task.HoldsResources
                && state.FindRevision(task.ServiceId, task.Revision) is { } revision
                && revision.Container.GetGrants(kind).Any(g => g.Source == name && g.Version == version)
            );

    /// <summary>
    /// Whether the node has or is about to get a task that has not ended and that runs this image, given as assigned or
    /// as named in the file.
    /// </summary>
    public static bool NeedsImage(Snapshot state, NodeId node, string image) =>
        FindPresentAndArriving(state, node)
            .Any(task =>
                task.HoldsResources
                && state.FindRevision(task.ServiceId, task.Revision) is { } revision
                && (
                    ResolveImage(revision, state.Find(task.ServiceId)) == image
                    || revision.Container.GetImages().Contains(image)
                )
            );

    /// <summary>
    /// Quickly checks whether everything except DNS names is certainly unchanged. Called for a thousand nodes whenever
    /// one task changes.
    /// </summary>
    public bool IsUpToDate(ClusterWideAssignments shared, NodeId node) =>
        Inputs == shared.Inputs
        && ReferenceEquals(TasksMark, shared.State.GetNodeChangeToken(node))
        && ReferenceEquals(IngressMark, shared.Ingress.Mark)
        && ReferenceEquals(PortsMark, shared.Ports.Mark)
        && ReferenceEquals(Mesh, shared.Mesh.Mesh);

    public bool HasSameDnsNames(ClusterWideAssignments shared) =>
        Networks.All(n => ReferenceEquals(n.Services, shared.Names.GetEndpoints(n.Spec.Name)));

    /// <summary>
    /// Returns the same assignments with the DNS names last sent to the node. Initially that is none: a reconnecting
    /// worker remembers its names, and when all workers reconnect at once they must not all be sent everything.
    /// </summary>
    public NodeAssignments WithDnsNames(NodeAssignments? lastSent)
    {
        var known = GetKnownDnsNames(lastSent);
        return this with
        {
            Networks =
            [
                .. Networks.Select(n =>
                    lastSent is null || known.ContainsKey(n.Spec.Name)
                        ? n with
                        {
                            Services = known.GetValueOrDefault(n.Spec.Name),
                        }
                        : n
                ),
            ],
        };
    }

    /// <summary>
    /// How many addresses must be sent for changed networks that the node already knows; at least one for each such
    /// network.
    /// </summary>
    public int CountChangedAddresses(NodeAssignments? lastSent)
    {
        var known = GetKnownDnsNames(lastSent);
        return Networks
            .Where(n =>
                lastSent is null
                || (known.TryGetValue(n.Spec.Name, out var services) && !ReferenceEquals(services, n.Services))
            )
            .Sum(n =>
                Math.Max(
                    1,
                    (n.Services ?? []).Except(known.GetValueOrDefault(n.Spec.Name) ?? []).Sum(s => s.Replicas.Count)
                )
            );
    }

    private static Dictionary<string, IReadOnlyList<ServiceNetworkEndpoints>?> GetKnownDnsNames(
        NodeAssignments? lastSent
    ) => (lastSent?.Networks ?? []).ToDictionary(n => n.Spec.Name, n => n.Services, StringComparer.Ordinal);

    /// <summary>Returns all assignments, for the first message of a session.</summary>
    public Assignments ToFullUpdate(long term, long version) =>
        new(term, version, IsFull: true, [.. Tasks.Values], [])
        {
            Networks = Networks,
            Routes = Routes,
            Mesh = Mesh,
            Volumes = Volumes,
            VolumesToRemove = VolumesToRemove,
            ImagesToKeep = ImagesToKeep,
            SpareImages = SpareImages,
            Ingress = Ingress,
            SecretsOnDisk = Inputs?.SecretsOnDisk,
        };

    /// <returns>Null when nothing has changed for the node.</returns>
    public Assignments? ToIncrementalUpdate(NodeAssignments lastSent, long term, long version)
    {
        var changed = Tasks
            .Values.Where(t => !lastSent.Tasks.TryGetValue(t.Id, out var before) || IsNews(t, before))
            .ToList();
        var removed = lastSent.Tasks.Keys.Where(id => !Tasks.ContainsKey(id)).Order().ToList();
        var next = new Assignments(term, version, IsFull: false, changed, removed)
        {
            Networks = DiffNetworks(lastSent),
            Routes = GetIfChanged(Routes, lastSent.Routes),
            Mesh = ReferenceEquals(Mesh, lastSent.Mesh) ? null : Mesh,
            Volumes = GetIfChanged(Volumes, lastSent.Volumes),
            VolumesToRemove = GetIfChanged(VolumesToRemove, lastSent.VolumesToRemove),
            ImagesToKeep = GetIfChanged(ImagesToKeep, lastSent.ImagesToKeep),
            SpareImages = GetIfChanged(SpareImages, lastSent.SpareImages),
            Ingress = GetIfChanged([Ingress], [lastSent.Ingress]) is null ? null : Ingress,
            SecretsOnDisk = Inputs?.SecretsOnDisk == lastSent.Inputs?.SecretsOnDisk ? null : Inputs?.SecretsOnDisk,
        };
        var isNothing =
            changed.Count == 0
            && removed.Count == 0
            && next
                is {
                    Networks: null,
                    Routes: null,
                    Mesh: null,
                    Volumes: null,
                    VolumesToRemove: null,
                    ImagesToKeep: null,
                    Ingress: null,
                    SecretsOnDisk: null,
                    SpareImages: null
                };
        return isNothing ? null : next;
    }

    private static AssignedTask ApplyPreStartDecision(AssignedTask assigned, ServiceTask task) =>
        task.RunsSharedPreStart switch
        {
            false => assigned with
            {
                Container = assigned.Container with
                {
                    PreStart = [.. assigned.Container.PreStart.Where(step => step.PerReplica)],
                },
            },
            null
                when assigned.Desired == DesiredTaskState.Running
                    && assigned.Container.PreStart.Any(step => !step.PerReplica) => assigned with
            {
                Desired = DesiredTaskState.Ready,
            },
            _ => assigned,
        };

    // No other task can serve meanwhile. Waiting for open connections would prolong the outage, or accept writes that
    // are lost.
    private static bool IsLosingVolume(Snapshot state, ServiceTask task) =>
        task.NodeId is { } node && state.GetUses(task).Any(use => VolumeHomeDecision.MustStop(state, use, task, node));

    // The target of a move, and the node of a standby copy, get the images ahead of the task.
    private static IEnumerable<ServiceTask> FindPresentAndArriving(Snapshot state, NodeId node) =>
        state
            .GetTasksOnNode(node)
            .Concat(
                state.Volumes.SelectMany(volume =>
                    volume switch
                    {
                        { Move: { IsActive: true } move } when move.To == node => state.FindHolders(
                            move.From,
                            [volume]
                        ),
                        { Standby: { } standby, Homes: [var home, ..] } when standby.Node == node => state.FindHolders(
                            home.Node,
                            [volume]
                        ),
                        _ => [],
                    }
                )
            );

    private static ContainerSpec ExpandVolumeNames(ContainerSpec container, ServiceTask task) =>
        container.Mounts.Count == 0 || !container.GetVolumeNames().Any(VolumeNameTemplate.IsTemplate)
            ? container
            : container with
            {
                Mounts =
                [
                    .. container.Mounts.Select(m =>
                        m is { Type: MountType.Volume, Source: { } name }
                            ? m with
                            {
                                Source = VolumeNameTemplate.Expand(name, task.Slot, task.NodeId),
                            }
                            : m
                    ),
                ],
            };

    // A database that is stopped in its first import or in a crash recovery may later start with part of its data.
    private static TimeSpan? FindStartTimeout(ServiceTask task, Service? service) =>
        task.Run is null && service is not null && StorageSharing.HasOwnData(service)
            ? service.Release.EffectiveDeadline
            : null;

    private static AssignedTask AddRestartRules(
        AssignedTask assigned,
        Snapshot state,
        ServiceTask task,
        Service? service
    )
    {
        assigned = assigned with { RestartCount = task.RestartCount, LocalRestarts = task.Observed.LocalRestarts };
        if (task.Run is not null || service is null || FindLocalRestartPolicy(state, service) is not { } policy)
            return assigned;
        return assigned with
        {
            LocalRestartPolicy = policy,
            RestartRules = new RestartRules
            {
                WaitsAtBoot =
                    assigned.StopAfter is not null || state.GetUses(task).Any(use => use.Volume.Standby is not null),
                OwnedFolders = HostFolderRules.FindOwned(state, service, task),
                HasSharedFolders = service.Spec.Placement.SharedFolders is [_, ..],
                ServedPorts = FindServedPorts(service.Spec),
                MayServeWhileUnhealthy = QuorumGroup.Find(state, service).Count == 0,
                DependsOn = service.FileSpec.DependsOn is [_, ..] dependencies ? dependencies : null,
            },
            // Not left to the reconciler: a worker that gets no answer in time decides alone.
            RestartVerdict = task is { IsLost: true, Observed.RestartRequestedAt: { } requestedAt }
                ? new RestartVerdict(requestedAt, RestartAction.Wait)
                : task.RestartVerdict,
        };
    }

    private static List<int>? FindRoutePorts(Service? service)
    {
        var routes = service?.GetRoutesInUse() ?? [];
        var ports = routes.Where(route => route.NeedsTasks()).Select(route => route.Port).Distinct().ToList();
        return ports.Count > 0 ? ports : null;
    }

    private static List<int>? FindServedPorts(ServiceSpec spec) =>
        spec.GetAllPorts().Select(port => port.Target).Union(spec.Ingress.Select(route => route.Port)).ToList()
            is [_, ..] ports
            ? ports
            : null;

    // A service that others wait for is a job: its replacement on another node may have completed it.
    private static RestartPolicy? FindLocalRestartPolicy(Snapshot state, Service service) =>
        service.Spec.Restart switch
        {
            { Condition: RestartCondition.Any } policy => policy,
            { Condition: RestartCondition.OnFailure } policy when !state.IsAwaited(service) => policy,
            _ => null,
        };

    // The manager replaces or stops a job that it does not know to have started, so that job must really not start.
    private static bool AwaitsStartApproval(Snapshot state, ServiceTask task, Service? service) =>
        (task.State < TaskState.Starting || task.IsLost)
        && (task.Run is not null || (service is not null && state.IsAwaited(service)));

    private static bool HasSameRoutePorts(AssignedTask one, AssignedTask other) =>
        one.RoutePort == other.RoutePort && (one.RoutePorts ?? []).SequenceEqual(other.RoutePorts ?? []);

    private static bool IsNews(AssignedTask task, AssignedTask reported) =>
        reported.Desired != task.Desired
        || !reported
            .Container.Mounts.Select(m => (m.Tree, m.Delivery?.Number))
            .SequenceEqual(task.Container.Mounts.Select(m => (m.Tree, m.Delivery?.Number)))
        || reported.Image != task.Image
        || reported.StopAfter != task.StopAfter
        || (reported.StartTimeout, reported.HasNetworkSidecar) != (task.StartTimeout, task.HasNetworkSidecar)
        || !HasSameRoutePorts(reported, task)
        || (reported.LocalRestartPolicy, reported.RestartVerdict) != (task.LocalRestartPolicy, task.RestartVerdict)
        || !RestartRules.AreEqual(reported.RestartRules, task.RestartRules)
        || (reported.AwaitsStartApproval, reported.DrainFor) != (task.AwaitsStartApproval, task.DrainFor)
        || reported.IsAnnounced != task.IsAnnounced;

    /// <returns>Null when both are equal.</returns>
    private static IReadOnlyList<T>? GetIfChanged<T>(IReadOnlyList<T> current, IReadOnlyList<T> reported) =>
        JsonWithoutDefaults.AreEqual(current, reported) ? null : current;

    /// <returns>Null when no network has changed; within a network, what the node already knows is left out.</returns>
    private List<AssignedNetwork>? DiffNetworks(NodeAssignments lastSent)
    {
        if (Networks.SequenceEqual(lastSent.Networks))
            return null;
        var known = lastSent.Networks.ToDictionary(n => n.Spec.Name, StringComparer.Ordinal);
        return [.. Networks.Select(n => known.TryGetValue(n.Spec.Name, out var before) ? n.DiffFrom(before) : n)];
    }

    private static AssignedNetwork ToAssignment(ClusterWideAssignments shared, Network network, NodeId node)
    {
        var subnet = network.Spec.External ? null : network.Subnets.GetValueOrDefault(node);
        return new AssignedNetwork(network.Spec, network.Stack, subnet, shared.Names.GetEndpoints(network.Name))
        {
            Gateway = network.Spec.External ? null : network.Spec.Addresses?.Gateway,
            Problem = network.Problems.GetValueOrDefault(node),
            Parts = shared.Mesh.GetSubnets(network.Name),
            Blocks = network.Blocks.GetValueOrDefault(node) ?? [],
            Ipv6Subnet = network.Spec.SpansNodes
                ? network.Spec.GetIpv6Subnet($"{shared.State.Settings.ClusterId}")
                : null,
            Ipv6Blocks = network.Ipv6Blocks.GetValueOrDefault(node) ?? [],
            FixedAddresses = shared.FixedAddresses.GetValueOrDefault(network.Name) ?? [],
        };
    }

    private static string ResolveImage(ServiceRevision revision, Service? service) =>
        service is { FileSpec.ImageByName: true }
            ? revision.Container.Image
            : revision.ImageIdentity ?? revision.Container.Image;

    // A stopping task uses the service's current grace period. Users usually change the period because the running
    // tasks need more time or hang, so it must apply to these tasks and not only to their replacements.
    private static ContainerSpec BuildContainerSpec(ServiceTask task, ServiceRevision revision, Service? service) =>
        task.Desired >= DesiredTaskState.Shutdown && service is not null
            ? revision.Container with
            {
                StopGracePeriod = service.Spec.Container.StopGracePeriod,
            }
            : revision.Container;

    private static ContainerSpec WithHostname(ContainerSpec container, ServiceTask task) =>
        task.Hostname is null ? container : container with { Hostname = task.Hostname };

    // Do not drain if the stack is being removed or stopped, or if the task is unhealthy and serves no traffic.
    private static TimeSpan? GetDrainTimeout(Snapshot state, ServiceTask task, Service? service) =>
        task is { Desired: DesiredTaskState.Shutdown, HasEnded: false, Observed.Health: not TaskHealth.Unhealthy }
        && service is { IsRemoved: false, IsStopped: false }
        && !IsLosingVolume(state, task)
        && !ServingTaskSelector.SkipsDrain(state, task)
            ? service.Release.EffectiveDrain
            : null;

    private static string? FindHostContainer(Snapshot state, ServiceTask task) =>
        task.HostTask is { } id && state.Find(id) is { } host
            ? AssignedTask.FormatContainerName(host.Stack, host.Service, host.Slot, host.Id)
            : null;

    private static bool HasNetworkSidecar(Snapshot state, Service? service, ServiceTask task)
    {
        if (service?.FileSpec.FindMainPort() is null)
            return false;
        var sidecars = state.GetNetworkSidecars(service).ToList();
        var homes = sidecars.Select(sidecar => state.FindAvailableUse(sidecar, task.Slot)?.FindHome(node: null));
        return sidecars.Count > 0 && homes.All(home => home is null || home.Node == task.NodeId);
    }

    private static bool IsOnlyReplica(Service? service) =>
        service
            is {
                OneOffOf: null,
                WantedReplicas: 1,
                Spec: { Mode: ServiceMode.Replicated, EndpointMode: null or EndpointMode.Vip, Autoscale: null },
            };

    private static AssignedTask ToAssignment(ServiceTask task, ServiceRevision revision, Service? service) =>
        new(
            task.Id,
            task.Stack,
            task.Service,
            task.ServiceId,
            service?.OneOffSlot ?? task.Slot,
            task.Revision,
            revision.Hash,
            ResolveImage(revision, service),
            WithHostname(BuildContainerSpec(task, revision, service), task),
            task.Desired,
            task.State
        )
        {
            StopAfter = service?.Spec.NodeLoss?.StopAfter,

            AwaitsClient = service?.AwaitsClient == true,
            ImageContent = revision.ImageContent,
        };
}
