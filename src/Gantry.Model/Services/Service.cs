using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>The desired state of a service: the file's spec with the overrides applied.</summary>
/// <param name="FileSpec">The spec in the stack's current revision.</param>
/// <param name="Revision">The newest <see cref="ServiceRevision"/>, used by new tasks.</param>
public sealed record Service(
    ServiceId Id,
    string Stack,
    ServiceSpec FileSpec,
    ServiceOverrides Overrides,
    int Revision,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt
)
{
    /// <summary>Incremented to replace the containers although the spec is unchanged.</summary>
    public int Generation { get; init; }

    /// <summary>The revisions of the services that this one depends on, as of its last restart for them.</summary>
    public IReadOnlyDictionary<string, int> DependencyRevisions
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, int>.Empty;
    } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>Stopped alone or with its stack: it should have no tasks, but everything else is kept.</summary>
    public bool IsStopped { get; init; }

    /// <summary>Being removed: its tasks are stopped and removed, then the record is deleted.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>What a release removes of it, the service or some routes, serves until nothing can roll the release back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsSuccessors { get; init; }

    /// <summary>
    /// Its <c>order: start-first</c> applies although its only task has a volume. False if it had that order before
    /// decision 0101, when the order was overruled, until a user accepts the change.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayOverlapOnVolume { get; init; }

    /// <summary>
    /// The revision whose update was stopped because a slot failed; the tasks of the previous revision keep running.
    /// </summary>
    public int? HaltedRevision { get; init; }

    /// <summary>Why the update was stopped, for display.</summary>
    public string? HaltReason { get; init; }

    /// <summary>Since when a replica keeps failing, too slowly for a crash loop. Null: none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? RestartsOftenSince { get; init; }

    /// <summary>Null while few requests fail.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FailingRequests? FailingRequests { get; init; }

    /// <summary>Of the last update that was judged by its requests; null if none was.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RequestCheck? RequestCheck { get; init; }

    /// <summary>Null once its tasks have listened on the ports of all routes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RouteChange? RouteChange { get; init; }

    /// <summary>The update that is under way; null while all tasks are of the current revision.</summary>
    public Rollout? Rollout { get; init; }

    /// <summary>The last update that failed and was rolled back; null after the next deploy.</summary>
    public RecordedRollback? Rollback { get; init; }

    /// <summary>
    /// For a service that others wait for to complete: the revision that a rollback has restored without running it.
    /// Null once the service has another revision.
    /// </summary>
    public int? SkippedRevision { get; init; }

    /// <summary>
    /// When a deploy last changed which services its tasks must, or must not, run beside: earlier tasks may have to
    /// move. Null: never.
    /// </summary>
    public DateTimeOffset? AffinityChangedAt { get; init; }

    /// <summary>
    /// Which schedule is in effect, and since when: earlier times are not made up for. Null: none is.
    /// </summary>
    public ObservedCronSchedule? CronStart { get; init; }

    /// <summary>Its schedule starts no runs until it is resumed. A deploy does not change this.</summary>
    public bool IsCronSuspended { get; init; }

    /// <summary>Whether its schedule starts no runs.</summary>
    public bool IgnoresSchedule() => IsCronSuspended || FileSpec.Cron is { IsManual: true };

    /// <summary>Requests from outside wait until it is resumed. A deploy does not change this.</summary>
    public bool IsIngressPaused { get; init; }

    /// <summary>
    /// The service from which this one-off job was created; null for other services. A one-off job belongs to no
    /// compose file, so deploys ignore it.
    /// </summary>
    public string? OneOffOf { get; init; }

    /// <summary>The replica of <see cref="OneOffOf"/> whose volumes the command mounts; null for the first.</summary>
    public int? OneOffSlot { get; init; }

    /// <summary>
    /// The container of this one command starts once a client has attached to it, so that none of its output is missed.
    /// </summary>
    public bool AwaitsClient { get; init; }

    /// <summary>The paths at which its image has declared volumes, as far as nodes have reported them.</summary>
    public IReadOnlyList<string> ImageVolumePaths
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The number of replicas that autoscaling has chosen. A deploy keeps it, and a user's override takes precedence.
    /// Null before the first step.
    /// </summary>
    public int? AutoscaledReplicas { get; init; }

    /// <summary>The folders of nodes that its slots use or have left. Null: none are known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<HostFolder>? HostFolders { get; init; }

    /// <summary>The host paths for which a single replica waits: all but those mounted before decision 0067.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? PinningPaths { get; init; }

    /// <summary>Each of several replicas waits for its <see cref="PinningPaths"/> too. False if they ran before that rule.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PinsReplicas { get; init; }

    /// <summary>Whether it has <see cref="PinsReplicas"/> after a change: unless it has several replicas that may move today.</summary>
    public bool WouldPinReplicas() => PinsReplicas || PinningPaths is null || FileSpec.Replicas <= 1;

    /// <summary>
    /// Node ports that Gantry chose for published ports without a number, by <see cref="GetPortKey"/>.
    /// </summary>
    public IReadOnlyDictionary<string, int> ChosenPorts
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, int>.Empty;
    } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>
    /// Why no port could be chosen for a published port without a number, for display: no task starts until then. Null
    /// when there is no problem.
    /// </summary>
    public string? PortProblem { get; init; }

    /// <summary>
    /// The address that stands for all its replicas on a network, by the network's full name. A network without one
    /// resolves to the addresses of the replicas. Written only by Allocate.
    /// </summary>
    public IReadOnlyDictionary<string, string> VirtualAddresses
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// The ports published on every node, with their fixed or chosen numbers. Ports without a number yet are left out.
    /// </summary>
    public IEnumerable<PublishedPort> PublishedPorts =>
        Spec.Ports.Select(WithAllocatedPort).Where(p => p.Published != 0);

    public string Name => FileSpec.Name;

    /// <summary><c>stack_service</c>, the name that Swarm users type.</summary>
    public string FullName => $"{Stack}_{FileSpec.Name}";

    public ServiceSpec Spec =>
        Overrides.ApplyTo(
            FileSpec.Autoscale is { } policy && AutoscaledReplicas is { } replicas
                ? FileSpec with
                {
                    Replicas = policy.Clamp(replicas),
                }
                : FileSpec
        );

    /// <summary>
    /// Returns the override that gives the service this number of replicas: null for the number in the file, unless
    /// autoscaling would then change it.
    /// </summary>
    public int? GetReplicaOverride(int? replicas) =>
        FileSpec.Autoscale is null && replicas == FileSpec.Replicas ? null : replicas;

    /// <summary>The spec for containers of the current revision.</summary>
    public ContainerSpec Container => Spec.Container with { Generation = Generation };

    /// <summary>The rules of the update that is under way, or of the next one.</summary>
    public UpdatePolicy UpdatePolicy =>
        (IsRollingBack ? Spec.Rollback ?? Spec.Update : Spec.Update) ?? UpdatePolicy.Default;

    public RolloutPolicy Release => Spec.Release ?? RolloutPolicy.Default;

    /// <summary>
    /// The action to take when more tasks of an update fail than allowed: by default the version from before is
    /// restored; a rollback pauses.
    /// </summary>
    public UpdateFailureAction FailureAction =>
        UpdatePolicy.FailureAction ?? (IsRollingBack ? UpdateFailureAction.Pause : UpdateFailureAction.Rollback);

    public bool IsRollingBack => Rollback?.ToRevision == Revision;

    /// <summary>
    /// The dependencies that must be met before tasks start. A restored version has worked before, so dependencies of
    /// the failed version must not block it. After the rollback of one service, the stack's jobs still belong to the
    /// failed version.
    /// </summary>
    public IEnumerable<Dependency> StartDependencies =>
        Rollback switch
        {
            null => Spec.DependsOn,
            _ when IsRollingBack && (Rollout is not null || UpdatedAt <= Rollback.At) => Spec.DependsOn.Where(d =>
                Rollback.AwaitsJobs && d.Condition == DependencyCondition.CompletedSuccessfully
            ),
            _ => Spec.DependsOn.Where(d =>
                Rollback.IsOfStack || d.Condition != DependencyCondition.CompletedSuccessfully
            ),
        };

    /// <summary>
    /// The only revision whose tasks receive traffic: until the switch of a blue-green release the old one, then the
    /// new one. Null: all tasks in service do.
    /// </summary>
    public int? ServingRevision =>
        Release.Strategy == ReleaseStrategy.BlueGreen && Rollout is { } rollout && rollout.ToRevision == Revision
            ? rollout.StepReachedAt is null
                ? rollout.FromRevision
                : rollout.ToRevision
            : null;

    /// <summary>Returns the paths of the <see cref="AnonymousVolume"/>s of its containers. Jobs keep none.</summary>
    public IEnumerable<string> GetAnonymousPaths(ContainerSpec container) =>
        FileSpec.Mode.IsJob || HasNoVolumes(container) ? [] : AnonymousVolume.GetPaths(container, ImageVolumePaths);

    /// <summary>
    /// Returns the names of all volumes of its containers, named and anonymous; templates are not expanded.
    /// The cache of a build is left out: it has no home, and nothing waits for it.
    /// </summary>
    public IEnumerable<string> GetVolumes(ContainerSpec container) =>
        HasNoVolumes(container) || Sources.ClusterBuild.IsJob(this)
            ? []
            : container
                .GetVolumeNames()
                .Union(GetAnonymousPaths(container).Select(path => AnonymousVolume.GetNameTemplate(FullName, path)));

    /// <summary>Returns why autoscaling leaves the service alone. Only nodes know the volumes that its image declares.</summary>
    public string? FindAutoscaleProblem() =>
        FileSpec.Autoscale is not null && GetAnonymousPaths(FileSpec.Container).FirstOrDefault() is { } path
            ? $"Autoscaling is off, because the image declares a volume at {path}, and each new replica would start without the data. If it holds none, mount a tmpfs there."
            : null;

    /// <summary>Returns the routes that its <see cref="RouteChange"/> has added, or has given another port.</summary>
    public IEnumerable<IngressRoute> GetNewRoutes() =>
        RouteChange is { } change
            ? FileSpec.Ingress.Where(route => route.NeedsTasks() && !change.Previous.Any(old => old.Serves(route)))
            : [];

    /// <summary>Returns its routes, and those that may still serve during a <see cref="RouteChange"/>.</summary>
    public IReadOnlyList<IngressRoute> GetRoutesInUse() =>
        RouteChange is { } change ? [.. FileSpec.Ingress, .. change.Previous] : FileSpec.Ingress;

    /// <summary>Whether it is removed, and gets no more traffic.</summary>
    public bool IsWithdrawn() => IsRemoved && !AwaitsSuccessors;

    /// <summary>Whether its <see cref="RouteChange"/> has taken a host or a path from it.</summary>
    public bool HasDroppedRoutes() =>
        RouteChange is { } change
        && change
            .Previous.SelectMany(route => route.Claims)
            .Except(FileSpec.Ingress.SelectMany(route => route.Claims))
            .Any();

    /// <summary>Whether the file asks for <c>start-first</c>, in updates or in rollbacks, for a single task with a writable volume.</summary>
    public bool AsksForOverlapOnVolume() =>
        (FileSpec.Update?.Order == UpdateOrder.StartFirst || FileSpec.Rollback?.Order == UpdateOrder.StartFirst)
        && FileSpec is { Mode: ServiceMode.Replicated, Replicas: <= 1 }
        && FileSpec.Container.Mounts.Any(mount => mount is { Type: MountType.Volume, ReadOnly: false });

    private bool HasNoVolumes(ContainerSpec container) => container.Mounts.Count == 0 && ImageVolumePaths.Count == 0;

    public bool IsHalted => HaltedRevision == Revision;

    /// <summary>The key of a port among <see cref="ChosenPorts"/>.</summary>
    public static string GetPortKey(PublishedPort port) =>
        $"{port.Target}/{port.Protocol}{(port.ChosenFrom is { } range ? $" of {range}" : "")}";

    /// <summary>
    /// The port with the number that was chosen for it, if the file has none; 0 while none is chosen.
    /// </summary>
    public PublishedPort WithAllocatedPort(PublishedPort port) =>
        port.Published != 0 ? port : port with { Published = ChosenPorts.GetValueOrDefault(GetPortKey(port)) };

    public int WantedReplicas => IsStopped || IsRemoved || IsSkipped ? 0 : Spec.Replicas;

    /// <inheritdoc cref="SkippedRevision"/>
    public bool IsSkipped => SkippedRevision == Revision;

    /// <summary>
    /// Returns the service as it was at an earlier revision, with its present number of replicas: the rules for tasks
    /// of that revision. The result must not be stored.
    /// </summary>
    public Service WithRevision(ServiceRevision revision) =>
        this with
        {
            FileSpec = (revision.FileSpec ?? FileSpec) with
            {
                Container = revision.Container,
                Replicas = Spec.Replicas,
            },
            Overrides = ServiceOverrides.None,
            AutoscaledReplicas = null,
            Revision = revision.Number,
            Generation = revision.Container.Generation,
            Rollout = null,
            Rollback = null,
        };
}

/// <summary>
/// The service has returned to the revision from before, because an update failed or a user asked for it.
/// </summary>
/// <param name="ToRevision">The restored revision.</param>
/// <param name="Reason">Why the update failed, for display.</param>
public sealed record RecordedRollback(
    int ToRevision,
    [property: Masked(QuotesContainer = true)] string Reason,
    DateTimeOffset At
)
{
    /// <summary>Whether a user requested the rollback, as opposed to a failed update causing it.</summary>
    public bool IsRequested { get; init; }

    /// <summary>
    /// The whole stack was rolled back, so the jobs that the service depends on are of the same version.
    /// </summary>
    public bool IsOfStack { get; init; }

    /// <summary>The restored version starts only after its one-time jobs have run again.</summary>
    public bool AwaitsJobs { get; init; }

    /// <summary>
    /// The service or job whose failure caused this rollback. Null if the service itself failed, or a user requested
    /// it.
    /// </summary>
    public string? CausedBy { get; init; }

    /// <summary>The revision whose image has started on the data, until the restored one has proved that it can read that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UndoneUpgrade? Upgrade { get; init; }

    /// <summary>The earlier image has failed on the data, so the service has returned to the revision of the failed update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsReturn { get; init; }
}

/// <param name="HasRun">Whether a task of that revision kept running, healthy or not.</param>
public sealed record UndoneUpgrade(int Revision, bool HasRun);
