using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Notifications;
using Gantry.Model.Provisioning;

namespace Gantry.Web.Client;

/// <summary>The lists that pages show.</summary>
public static class WatchableApiLists
{
    public const int InitialEventCount = 200;

    public static WatchableApiList<StackItem> Stacks { get; } =
        new(
            "v1/stacks",
            s => s.Name,
            () => ApiJsonContext.Default.ListResponseStackItem,
            () => ApiJsonContext.Default.WatchEventStackItem
        );

    public static WatchableApiList<ChannelItem> Channels { get; } =
        new(
            "v1/notifications",
            c => c.Name,
            () => ApiJsonContext.Default.ListResponseChannelItem,
            () => ApiJsonContext.Default.WatchEventChannelItem
        );

    public static WatchableApiList<NodeOperationItem> Operations { get; } =
        new(
            "v1/operations",
            operation => $"{operation.Id}",
            () => ApiJsonContext.Default.ListResponseNodeOperationItem,
            () => ApiJsonContext.Default.WatchEventNodeOperationItem
        );

    /// <summary>One list for each kind of provisioned resource.</summary>
    public static IReadOnlyList<WatchableApiList<ResourceItem>> Resources { get; } =
    [
        .. ResourceKindNames.All.Select(names => new WatchableApiList<ResourceItem>(
            $"v1/{names.Path}",
            resource => resource.Name,
            () => ApiJsonContext.Default.ListResponseResourceItem,
            () => ApiJsonContext.Default.WatchEventResourceItem
        )),
    ];

    public static WatchableApiList<Silence> Silences { get; } =
        new(
            "v1/silences",
            s => s.Subject,
            () => ApiJsonContext.Default.ListResponseSilence,
            () => ApiJsonContext.Default.WatchEventSilence
        );

    public static WatchableApiList<ServiceSummary> Services { get; } =
        new(
            "v1/services",
            s => $"{s.Id}",
            () => WebUiJsonContext.Default.ListResponseServiceSummary,
            () => WebUiJsonContext.Default.WatchEventServiceSummary
        );

    /// <summary>The services including their specs, which only a few pages need.</summary>
    public static WatchableApiList<ServiceItem> ListStackServices(string stack) =>
        new(
            $"v1/stacks/{stack}/services",
            s => $"{s.Id}",
            () => ApiJsonContext.Default.ListResponseServiceItem,
            () => ApiJsonContext.Default.WatchEventServiceItem
        );

    public static WatchableApiList<TaskItem> Tasks { get; } =
        new(
            "v1/tasks",
            t => $"{t.Id}",
            () => ApiJsonContext.Default.ListResponseTaskItem,
            () => ApiJsonContext.Default.WatchEventTaskItem
        );

    public static WatchableApiList<NodeItem> Nodes { get; } =
        new(
            "v1/nodes",
            n => $"{n.Id}",
            () => ApiJsonContext.Default.ListResponseNodeItem,
            () => ApiJsonContext.Default.WatchEventNodeItem
        );

    /// <summary>
    /// The deployments, without <see cref="Deployment.Tasks"/>: every page follows this list, and they would make it
    /// megabytes.
    /// </summary>
    public static WatchableApiList<Deployment> Deployments { get; } =
        new(
            "v1/deployments?brief=true",
            d => $"{d.Id}",
            () => ApiJsonContext.Default.ListResponseDeployment,
            () => ApiJsonContext.Default.WatchEventDeployment
        );

    public static WatchableApiList<JobItem> Jobs { get; } =
        new(
            "v1/jobs",
            j => $"{j.Id}",
            () => ApiJsonContext.Default.ListResponseJobItem,
            () => ApiJsonContext.Default.WatchEventJobItem
        );

    public static WatchableApiList<VolumeItem> Volumes { get; } =
        new(
            "v1/volumes",
            v => v.Name,
            () => ApiJsonContext.Default.ListResponseVolumeItem,
            () => ApiJsonContext.Default.WatchEventVolumeItem
        );

    public static WatchableApiList<NetworkItem> Networks { get; } =
        new(
            "v1/networks",
            n => n.Name,
            () => ApiJsonContext.Default.ListResponseNetworkItem,
            () => ApiJsonContext.Default.WatchEventNetworkItem
        );

    public static WatchableApiList<ImageItem> Images { get; } =
        new(
            "v1/images",
            i => i.Identity is null ? i.Reference : $"{i.Reference} {i.Identity}",
            () => ApiJsonContext.Default.ListResponseImageItem,
            () => ApiJsonContext.Default.WatchEventImageItem
        );

    public static WatchableApiList<IngressRouteItem> Routes { get; } =
        new(
            "v1/ingress-routes",
            r => r.Route,
            () => ApiJsonContext.Default.ListResponseIngressRouteItem,
            () => ApiJsonContext.Default.WatchEventIngressRouteItem
        );

    public static WatchableApiList<IngressCertificateItem> Certificates { get; } =
        new(
            "v1/certificates",
            c => c.Name,
            () => ApiJsonContext.Default.ListResponseIngressCertificateItem,
            () => ApiJsonContext.Default.WatchEventIngressCertificateItem
        );

    public static WatchableApiList<UserCredentialItem> Credentials { get; } =
        new(
            "v1/credentials",
            c => $"{c.Id}",
            () => ApiJsonContext.Default.ListResponseUserCredentialItem,
            () => ApiJsonContext.Default.WatchEventUserCredentialItem
        );

    public static WatchableApiList<UserItem> Users { get; } =
        new(
            "v1/users",
            u => u.Name,
            () => ApiJsonContext.Default.ListResponseUserItem,
            () => ApiJsonContext.Default.WatchEventUserItem
        );

    /// <param name="kind"><c>secrets</c> or <c>configs</c>.</param>
    public static WatchableApiList<SecretItem> ListSecrets(string kind) =>
        new(
            $"v1/{kind}",
            s => s.Name,
            () => ApiJsonContext.Default.ListResponseSecretItem,
            () => ApiJsonContext.Default.WatchEventSecretItem
        );

    public static WatchableApiList<SecretVersionItem> ListSecretVersions(string kind, string name) =>
        new(
            $"v1/{kind}/{Uri.EscapeDataString(name)}/versions",
            v => $"{v.Version}",
            () => ApiJsonContext.Default.ListResponseSecretVersionItem,
            () => ApiJsonContext.Default.WatchEventSecretVersionItem
        );

    public static WatchableApiList<StackRevisionItem> ListRevisions(string stack) =>
        new(
            $"v1/stacks/{stack}/revisions",
            r => $"{r.Revision}",
            () => ApiJsonContext.Default.ListResponseStackRevisionItem,
            () => ApiJsonContext.Default.WatchEventStackRevisionItem
        );

    public static WatchableApiList<JobRun> ListRuns(string service) =>
        new(
            $"v1/services/{service}/runs",
            r => $"{r.Number}",
            () => ApiJsonContext.Default.ListResponseJobRun,
            () => ApiJsonContext.Default.WatchEventJobRun
        );

    /// <summary>The current tasks of a service's slots, and those before them.</summary>
    public static WatchableApiList<TaskItem> ListServiceTasks(string service) =>
        Tasks with
        {
            Path = $"v1/tasks?service={service}&previous=true",
        };

    public static WatchableApiList<DrainBlockingTask> ListDrainBlockers(string node) =>
        new(
            $"v1/nodes/{node}/leaving",
            t => $"{t.Id}",
            () => ApiJsonContext.Default.ListResponseDrainBlockingTask,
            () => ApiJsonContext.Default.WatchEventDrainBlockingTask
        );

    /// <summary>The newest <see cref="InitialEventCount"/>, and all that follow.</summary>
    /// <param name="stack">The stack, or null for the whole cluster.</param>
    public static WatchableApiList<EventItem> ListEvents(string? stack) =>
        new(
            $"v1/events?limit={InitialEventCount}{(stack is null ? "" : $"&stack={stack}")}",
            e => $"{e.Revision} {e.Event.At:O} {e.Event.Message}",
            () => ApiJsonContext.Default.ListResponseEventItem,
            () => ApiJsonContext.Default.WatchEventEventItem
        )
        {
            TimeOf = e => e.Event.At,
        };
}
