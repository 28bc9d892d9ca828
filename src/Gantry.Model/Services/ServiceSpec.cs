using System.Collections.ObjectModel;
using Gantry.Model.Ingress;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>
/// What a file specifies for one service: the container, and settings that can change without replacing it.
/// </summary>
/// <param name="Replicas">0 and up; for a replicated service only.</param>
public sealed record ServiceSpec(
    string Name,
    ContainerSpec Container,
    ServiceMode Mode = ServiceMode.Replicated,
    int Replicas = 1
)
{
    /// <summary>The limit keeps a single commit, and a single response, at a reasonable size.</summary>
    public const int MaxReplicas = 10_000;

    public RestartPolicy Restart
    {
        get;
        init => field = value ?? RestartPolicy.Default;
    } = RestartPolicy.Default;

    /// <summary>Null: <see cref="EndpointMode.Vip"/>.</summary>
    public EndpointMode? EndpointMode { get; init; }

    /// <summary>Null: <see cref="UpdatePolicy.Default"/>.</summary>
    public UpdatePolicy? Update { get; init; }

    /// <summary>
    /// Null: the same as <see cref="Update"/>. The failure action "rollback" pauses here, because there is no earlier
    /// revision to return to.
    /// </summary>
    public UpdatePolicy? Rollback { get; init; }

    /// <summary>Null: <see cref="RolloutPolicy.Default"/>.</summary>
    public RolloutPolicy? Release { get; init; }

    /// <summary>Null when the file has no <c>build</c>.</summary>
    public BuildSpec? Build { get; init; }

    /// <summary>
    /// Null: its tasks are replaced once their node is down, and a worker without contact to a manager keeps them
    /// running.
    /// </summary>
    public NodeLossPolicy? NodeLoss { get; init; }

    /// <summary>Null: a job with the default values, or no job.</summary>
    public JobPolicy? Job { get; init; }

    /// <summary>Null: a job runs when it is deployed.</summary>
    public CronPolicy? Cron { get; init; }

    /// <summary>Null: the cluster's setting decides whether its volumes are backed up.</summary>
    public VolumeBackupPolicy? Backup { get; init; }

    /// <summary>Null: its volumes have no standby copy.</summary>
    public StandbyPolicy? Standby { get; init; }

    /// <summary>Null: only a deploy looks for a new image.</summary>
    public ImageUpdatePolicy? ImageUpdate { get; init; }

    /// <summary>Null: only users change the number of replicas.</summary>
    public AutoscalePolicy? Autoscale { get; init; }

    public Placement Placement
    {
        get;
        init => field = value ?? Placement.Anywhere;
    } = Placement.Anywhere;

    /// <summary>
    /// Disables pinning: each node runs the image that it has under this name, or pulls it. Not part of the container
    /// spec, so that changing it does not restart containers.
    /// </summary>
    public bool ImageByName { get; init; }

    /// <summary>Ports of mode ingress: they are routed, so changing them restarts nothing.</summary>
    public IReadOnlyList<PublishedPort> Ports
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>HTTP requests that reach it from outside through the ingress: changing them restarts nothing.</summary>
    public IReadOnlyList<IngressRoute> Ingress
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<Dependency> DependsOn
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The container name set in the file: an additional DNS name of the service on all of its networks.
    /// </summary>
    public string? ContainerName { get; init; }

    public IReadOnlyList<ServiceLink> Links
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Generic resources, as named by the operator of the node's engine: counted per node, but not visible to the
    /// container.
    /// </summary>
    public IReadOnlyList<GenericResource> GenericResources
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The service's own labels (compose: <c>deploy.labels</c>).</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Returns it with the image of another version, and with what was recorded about that image.</summary>
    public ServiceSpec CopyImageFrom(ServiceSpec other) =>
        this with
        {
            Container = Container.WithImage(other.Container.GetImage()),
            ImageByName = other.ImageByName,
            Build = other.Build,
            Placement = other.Container.BuiltImage is null
                ? Placement
                : Placement with
                {
                    Platform = other.Placement.Platform,
                },
        };

    /// <summary>Returns the ports that are published on every node, and those in host mode.</summary>
    public IEnumerable<PublishedPort> GetAllPorts() => Ports.Concat(Container.HostPorts);

    /// <summary>
    /// Returns the port on which a task must listen to replace another: that of the first route. Without a route or a
    /// health check, it is the first published TCP port. Null if there is none; 0 as in <see cref="IngressRoute.Port"/>.
    /// </summary>
    public int? FindMainPort() =>
        Ingress.FirstOrDefault(route => route.Port > 0 || route.NeedsTasks())?.Port
        ?? (
            Container is { HealthCheck: null, Probes: [] }
                ? Ports.FirstOrDefault(port => port.Protocol == "tcp")?.Target
                : null
        );
}
