using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Notifications;
using Gantry.Model.Provisioning;
using Gantry.Model.Secrets;

namespace Gantry.Web.Client;

/// <summary>The lists that pages show.</summary>
public static class WatchableApiLists
{
    public static WatchableApiList<StackItem> Stacks { get; } = new(StackApi.List, s => s.Name);

    public static WatchableApiList<SourceItem> Sources { get; } = new(SourceApi.List, source => source.Stack);

    public static WatchableApiList<DnsProviderItem> DnsProviders { get; } =
        new(IngressApi.ListDnsProviders, item => item.Domain);

    public static WatchableApiList<ChannelItem> Channels { get; } = new(NotificationApi.ListChannels, c => c.Name);

    public static WatchableApiList<NodeOperationItem> Operations { get; } =
        new(OperationApi.List, operation => $"{operation.Id}");

    /// <summary>One list for each kind of provisioned resource.</summary>
    public static IReadOnlyList<WatchableApiList<ResourceItem>> Resources { get; } =
    [
        .. ResourceKindNames.All.Select(names => new WatchableApiList<ResourceItem>(
            ResourceApi.List(names.Kind),
            resource => resource.Name
        )),
    ];

    public static WatchableApiList<Silence> Silences { get; } = new(NotificationApi.ListSilences, s => s.Subject);

    public static WatchableApiList<ServiceSummary> Services { get; } =
        new(new(HttpMethod.Get, ServiceApi.List.Path), s => $"{s.Id}");

    /// <summary>The services including their specs, which only a few pages need.</summary>
    public static WatchableApiList<ServiceItem> ListStackServices(string stack) =>
        new(StackApi.ListServices.Bind(stack), s => $"{s.Id}");

    public static WatchableApiList<TaskItem> Tasks { get; } = new(TaskApi.List, t => $"{t.Id}");

    public static WatchableApiList<NodeItem> Nodes { get; } = new(NodeApi.List, n => $"{n.Id}");

    /// <summary>
    /// The deployments, without <see cref="Deployment.Tasks"/>: they would make the list megabytes.
    /// </summary>
    public static WatchableApiList<Deployment> Deployments { get; } =
        new(DeploymentApi.List.WithQuery("brief", true), d => $"{d.Id}");

    public static WatchableApiList<JobItem> Jobs { get; } = new(JobApi.List, j => $"{j.Id}");

    public static WatchableApiList<VolumeItem> Volumes { get; } = new(VolumeApi.List, v => v.Name);

    public static WatchableApiList<NetworkItem> Networks { get; } = new(NetworkApi.List, n => n.Name);

    public static WatchableApiList<ImageItem> Images { get; } =
        new(ImageApi.List, i => i.Identity is null ? i.Reference : $"{i.Reference} {i.Identity}");

    public static WatchableApiList<IngressRouteItem> Routes { get; } = new(IngressApi.ListRoutes, r => r.Route);

    public static WatchableApiList<IngressCertificateItem> Certificates { get; } =
        new(IngressApi.ListCertificates, c => c.Name);

    public static WatchableApiList<UserCredentialItem> Credentials { get; } =
        new(UserApi.ListCredentials, c => $"{c.Id}");

    public static WatchableApiList<UserItem> Users { get; } = new(UserApi.List, u => u.Name);

    public static WatchableApiList<SecretItem> ListSecrets(SecretKind kind) => new(SecretApi.List(kind), s => s.Name);

    public static WatchableApiList<SecretVersionItem> ListSecretVersions(SecretKind kind, string name) =>
        new(SecretApi.ListVersions(kind).Bind(name), v => $"{v.Version}");

    public static WatchableApiList<StackRevisionItem> ListRevisions(string stack) =>
        new(StackApi.ListRevisions.Bind(stack), r => $"{r.Revision}");

    public static WatchableApiList<JobRun> ListRuns(string service) =>
        new(JobApi.ListRuns.Bind(service), r => $"{r.Number}");

    /// <summary>The current tasks of a service's slots, and those before them.</summary>
    public static WatchableApiList<TaskItem> ListServiceTasks(string service) =>
        Tasks with
        {
            Request = TaskApi.List.WithQuery("service", service).WithQuery("previous", true),
        };

    public static WatchableApiList<DrainBlockingTask> ListDrainBlockers(string node) =>
        new(NodeApi.ListDrainBlockers.Bind(node), t => $"{t.Id}");
}
