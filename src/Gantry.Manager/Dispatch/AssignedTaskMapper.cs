using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Derives from a task what its worker must know to run it. Pure.</summary>
internal static class AssignedTaskMapper
{
    private static readonly ContainerSpec NoContainer = new("");

    /// <summary>
    /// A server that exits resets the connections that it has not accepted yet, and the ingress cannot repeat their requests.
    /// This is short because new requests wait meanwhile, and a WebSocket never ends.
    /// </summary>
    private static readonly TimeSpan LastReplicaDrain = TimeSpan.FromSeconds(1);

    /// <returns>Null if the task's revision no longer exists.</returns>
    public static AssignedTask? CreateTask(Snapshot state, ServiceTask task)
    {
        if (state.FindRevision(task.ServiceId, task.Revision) is not { } revision)
            return null;
        var service = state.Find(task.ServiceId);
        var stack = state.FindStack(task.Stack);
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
            // The label of its node permits a builder, whose access the other containers of the stack must not get.
            GrantedAccess = service is not null && ClusterBuild.IsJob(service) ? null : stack?.GrantedAccess,
            PlainVolumes = stack?.PlainVolumes,
            PlainNetworks = stack?.PlainNetworks,
            AwaitsStartApproval = AwaitsStartApproval(state, task, service),
            StartTimeout = FindStartTimeout(task, service),
            RoutePort = service is null ? null : state.FindMainPort(service),
            RoutePorts = service is null ? null : FindWatchedPorts(state, service),
            AcceptedDangers = FindAcceptedDangers(state, task, stack),
            NetworkSidecars = CountNetworkSidecars(state, service, task),
            IsOnlyReplica = IsOnlyReplica(service),
            KeepsAnonymousVolumes = task.Run is null,
            NeedsExclusiveStorage = service is not null && StorageSharing.NeedsHandover(service),
            MayOverlap = service is not null && StorageSharing.OverlapsOnVolume(service),
            DrainFor = GetDrainTimeout(state, task, service),
        };
    }

    /// <summary>Compares all fields, and lists by their content.</summary>
    public static bool AreEqual(AssignedTask one, AssignedTask other)
    {
        // The container is most of the JSON, and usually the same object.
        var withoutContainer = one with { Container = NoContainer };
        return JsonWithoutDefaults.AreEqual([withoutContainer], [other with { Container = NoContainer }])
            && JsonWithoutDefaults.AreEqual([one.Container], [other.Container]);
    }

    public static string ResolveImage(ServiceRevision revision, Service? service) =>
        service is { FileSpec.ImageByName: true }
            ? revision.Container.Image
            : revision.ImageIdentity ?? revision.Container.Image;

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

    private static List<int>? FindWatchedPorts(Snapshot state, Service service)
    {
        var routed = service.GetRoutesInUse().Where(route => route.NeedsTasks()).Select(route => route.Port);
        var ports = routed.Union(state.ListSidecarPorts(service)).ToList();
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
    private static TimeSpan? GetDrainTimeout(Snapshot state, ServiceTask task, Service? service)
    {
        if (
            task
                is not {
                    Desired: DesiredTaskState.Shutdown,
                    HasEnded: false,
                    Observed.Health: not TaskHealth.Unhealthy
                }
            || service is not { IsStopped: false }
            || IsLosingVolume(state, task)
        )
            return null;
        var isRouted = service.GetRoutesInUse().Any(route => route.NeedsTasks());
        if (service.IsRemoved)
            return isRouted && state.FindStack(service.Stack) is { IsRemoved: false } ? LastReplicaDrain : null;
        if (!ServingTaskSelector.IsLastReplica(state, task))
            return service.Release.EffectiveDrain;
        return isRouted && !ServingTaskSelector.IsInStopHook(state, task) ? LastReplicaDrain : null;
    }

    private static IReadOnlyList<string>? FindAcceptedDangers(Snapshot state, ServiceTask task, Stack? stack) =>
        task.State < TaskState.Ready && stack is not null
            ? state.FindStackRevision(stack.Name, stack.AppliedRevision)?.AcceptedDangers
            : null;

    private static string? FindHostContainer(Snapshot state, ServiceTask task) =>
        task.HostTask is { } id && state.Find(id) is { } host
            ? AssignedTask.FormatContainerName(host.Stack, host.Service, host.Slot, host.Id)
            : null;

    private static int CountNetworkSidecars(Snapshot state, Service? service, ServiceTask host)
    {
        if (service is null || state.FindMainPort(service) is null)
            return 0;
        return state
            .GetNetworkSidecars(service)
            .SelectMany(sidecar => state.GetTasks(sidecar.Id))
            .Count(task => task.HostTask == host.Id && task.State == TaskState.Running);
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
