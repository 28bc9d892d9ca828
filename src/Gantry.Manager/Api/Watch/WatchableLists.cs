using System.Globalization;
using Gantry.Manager.Api.Views;
using Gantry.Manager.Control;
using Gantry.Manager.Planning.Explaining;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Api.Watch;

/// <summary>The lists of the API that can be watched, each with the changes that affect it.</summary>
internal static class WatchableLists
{
    public static WatchableList<StackItem> Stacks() => new(
        state => state.Stacks.Select(s => StackItemMapper.Of(state, s)),
        item => item.Name,
        (state, name) => state.FindStack(name) is { } stack ? StackItemMapper.Of(state, stack) : null,
        (_, change) => change switch
        {
            ObjectChange.Of<Stack> stack => [stack.Latest.Name],
            ObjectChange.Of<Service> service => [service.Latest.Stack],
            ObjectChange.Of<ServiceTask> task => [task.Latest.Stack],
            ObjectChange.Of<Deployment> deployment => [deployment.Latest.Stack],
            ObjectChange.Of<JobRun> run => [run.Latest.Stack],
            _ => [],
        },
        ApiJsonContext.Default.ListResponseStackItem,
        ApiJsonContext.Default.WatchEventStackItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Name) ? item : null,
    };

    /// <param name="stack">Null: all.</param>
    public static WatchableList<ServiceItem> Services(string? stack) => new(
        state => (stack is null ? state.Services.OrderBy(s => s.FullName, StringComparer.Ordinal) : state.ServicesOf(stack))
            .Where(s => !JobRunQueries.IsFinishedCommand(state, s)).Select(s => ServiceItemMapper.Of(state, s)),
        item => item.Id.ToString(),
        (state, id) => state.Find(ServiceId.Parse(id)) is { } service && !JobRunQueries.IsFinishedCommand(state, service) ? ServiceItemMapper.Of(state, service) : null,
        (state, change) => change switch
        {
            ObjectChange.Of<Service> { Latest: var service } when Is(service.Stack, stack) => [service.Id.ToString()],
            ObjectChange.Of<ServiceTask> { Latest: var task } when Is(task.Stack, stack) => [task.ServiceId.ToString()],
            ObjectChange.Of<JobRun> { Latest: var run } when Is(run.Stack, stack) => [run.ServiceId.ToString()],
            ObjectChange.Of<Deployment> { Latest: var deployment } when Is(deployment.Stack, stack) =>
                state.ServicesOf(deployment.Stack).Where(s => deployment.Service is null || s.Name == deployment.Service).Select(s => s.Id.ToString()),
            _ => [],
        },
        ApiJsonContext.Default.ListResponseServiceItem,
        ApiJsonContext.Default.WatchEventServiceItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    public static WatchableList<TaskItem> Tasks(TaskFilter filter) => new(
        state => filter.In(state).Select(t => TaskItemMapper.Of(state, t)),
        item => item.Id.ToString(),
        (state, id) => state.Find(TaskId.Parse(id)) is { } task && filter.Shows(state, task) ? TaskItemMapper.Of(state, task) : null,
        (state, change) => change is ObjectChange.Of<ServiceTask> { Latest: var task } && filter.Concerns(task) ? filter.Affected(state, task).Select(id => id.ToString()) : [],
        ApiJsonContext.Default.ListResponseTaskItem,
        ApiJsonContext.Default.WatchEventTaskItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    /// <param name="current">The node of this server.</param>
    public static WatchableList<NodeItem> Nodes(Func<NodeId?> current, NodeResourceUsageCache usages) => new(
        state => state.Nodes.OrderBy(n => n.Name, StringComparer.Ordinal).Select(n => NodeItemMapper.Of(state, n, current(), usages)),
        item => item.Id.ToString(),
        (state, id) => state.Find(NodeId.Parse(id)) is { } node ? NodeItemMapper.Of(state, node, current(), usages) : null,
        (_, change) => change switch
        {
            ObjectChange.Of<Node> { Latest: var node } => [node.Id.ToString()],
            ObjectChange.Of<ServiceTask> { Old: var old, New: { NodeId: { } node } task } when (old?.HoldsResources ?? false) != task.HoldsResources => [node.ToString()],
            ObjectChange.Of<ServiceTask> { Old: { NodeId: { } node, HoldsResources: true }, New: null } => [node.ToString()],
            _ => [],
        },
        ApiJsonContext.Default.ListResponseNodeItem,
        ApiJsonContext.Default.WatchEventNodeItem);

    /// <param name="node">The node that is being drained.</param>
    public static WatchableList<DrainBlockingTask> Leaving(NodeId node) => new(
        state => DrainBlockerFinder.Of(state, node),
        item => item.Id.ToString(),
        (state, id) => DrainBlockerFinder.Find(state, node, TaskId.Parse(id)),
        (state, change) => change switch
        {
            // The reason why a task stays may be any other task of its service.
            ObjectChange.Of<ServiceTask> { Latest: var task } => state.TasksOf(task.ServiceId).Select(t => t.Id).Append(task.Id).Distinct().Select(id => id.ToString()),
            ObjectChange.Of<Node> { Latest.Id: var changed } when changed == node => DrainBlockerFinder.Of(state, node).Select(t => t.Id.ToString()),
            _ => [],
        },
        ApiJsonContext.Default.ListResponseDrainBlockingTask,
        ApiJsonContext.Default.WatchEventDrainBlockingTask);

    /// <param name="stack">Null: all.</param>
    /// <param name="isBrief">Without <see cref="Deployment.Tasks"/>.</param>
    public static WatchableList<Deployment> Deployments(string? stack, bool isBrief) => new(
        state => (stack is null ? state.Deployments : state.DeploymentsOf(stack)).OrderByDescending(d => d.CreatedAt).ThenBy(d => d.Id).Select(d => Listed(d, isBrief)),
        item => item.Id.ToString(),
        (state, id) => state.Find(DeploymentId.Parse(id)) is { } found ? Listed(found, isBrief) : null,
        (_, change) => change is ObjectChange.Of<Deployment> { Latest: var deployment } && Is(deployment.Stack, stack) ? [deployment.Id.ToString()] : [],
        ApiJsonContext.Default.ListResponseDeployment,
        ApiJsonContext.Default.WatchEventDeployment)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    public static WatchableList<StackRevisionItem> Revisions(string stack) => new(
        state => StackItemMapper.RevisionsOf(state, stack),
        item => $"{item.Revision}",
        (state, id) => StackItemMapper.RevisionsOf(state, stack).FirstOrDefault(r => $"{r.Revision}" == id),
        (state, change) => change is ObjectChange.Of<StackRevision> or ObjectChange.Of<Deployment> ? StackItemMapper.RevisionsOf(state, stack).Select(r => $"{r.Revision}") : [],
        ApiJsonContext.Default.ListResponseStackRevisionItem,
        ApiJsonContext.Default.WatchEventStackRevisionItem);

    public static WatchableList<ImageItem> Images() => new(
        ImageVolumeNetworkMapper.Images,
        ImageId,
        (state, id) => ImageVolumeNetworkMapper.Images(state).FirstOrDefault(i => ImageId(i) == id),
        (state, change) => change is ObjectChange.Of<Service> or ObjectChange.Of<ServiceRevision> or ObjectChange.Of<ImageInventory> ? ImagesBefore(change).Concat(ImageVolumeNetworkMapper.Images(state).Select(ImageId)) : [],
        ApiJsonContext.Default.ListResponseImageItem,
        ApiJsonContext.Default.WatchEventImageItem)
    {
        PartFor = (state, item, caller) => state.Services.Where(s => item.UsedBy.Contains(s.FullName) && caller.MaySee(s.Stack)).Select(s => s.FullName).ToList() is { Count: > 0 } users
            ? item with { UsedBy = users }
            : null,
    };

    public static WatchableList<VolumeItem> Volumes() => new(
        VolumeItemMapper.GetAll,
        item => item.Name,
        VolumeItemMapper.Find,
        (state, change) => change switch
        {
            ObjectChange.Of<Model.Volumes.Volume> { Latest: var volume } => [volume.Name],
            ObjectChange.Of<JobRun> { Latest: { HasFinished: true } run } => MountedBy(state, state.Find(run.ServiceId)),
            ObjectChange.Of<Service> service => MountedBy(state, service.Old).Union(MountedBy(state, service.New)),
            ObjectChange.Of<Node> node when !ReferenceEquals(node.Old?.MadeVolumes, node.New?.MadeVolumes) || !ReferenceEquals(node.Old?.VolumeCopies, node.New?.VolumeCopies) =>
                GetVolumes(node.Old).Union(GetVolumes(node.New)),
            _ => [],
        },
        ApiJsonContext.Default.ListResponseVolumeItem,
        ApiJsonContext.Default.WatchEventVolumeItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    public static WatchableList<NetworkItem> Networks() => new(
        ImageVolumeNetworkMapper.Networks,
        item => item.Name,
        (state, name) => ImageVolumeNetworkMapper.Networks(state).FirstOrDefault(n => n.Name == name),
        (_, change) => change switch
        {
            ObjectChange.Of<Model.Networks.Network> { Latest: var network } => [network.Name],
            ObjectChange.Of<Node> node when !ReferenceEquals(node.Old?.MadeNetworks, node.New?.MadeNetworks) =>
                (node.Old?.MadeNetworks ?? []).Concat(node.New?.MadeNetworks ?? []).Select(n => n.Name).Distinct(),
            _ => [],
        },
        ApiJsonContext.Default.ListResponseNetworkItem,
        ApiJsonContext.Default.WatchEventNetworkItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    /// <param name="stack">Null: all.</param>
    public static WatchableList<JobItem> Jobs(string? stack, bool isScheduled, TimeProvider time) => new(
        state => (stack is null ? state.Services.OrderBy(s => s.FullName, StringComparer.Ordinal) : state.ServicesOf(stack)).Where(s => IsJob(s, isScheduled)).Select(s => JobItemMapper.Of(state, s, time.GetUtcNow())),
        item => item.Id.ToString(),
        (state, id) => state.Find(ServiceId.Parse(id)) is { } service && IsJob(service, isScheduled) ? JobItemMapper.Of(state, service, time.GetUtcNow()) : null,
        (_, change) => change switch
        {
            ObjectChange.Of<Service> { Latest: var service } when Is(service.Stack, stack) => [service.Id.ToString()],
            ObjectChange.Of<JobRun> { Latest: var run } when Is(run.Stack, stack) => [run.ServiceId.ToString()],
            _ => [],
        },
        ApiJsonContext.Default.ListResponseJobItem,
        ApiJsonContext.Default.WatchEventJobItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    public static WatchableList<JobRun> Runs(ServiceId service) => new(
        state => state.RunsOf(service),
        run => $"{run.Number}",
        (state, number) => state.FindRun(service, int.Parse(number, CultureInfo.InvariantCulture)),
        (_, change) => change is ObjectChange.Of<JobRun> { Latest: var run } && run.ServiceId == service ? [$"{run.Number}"] : [],
        ApiJsonContext.Default.ListResponseJobRun,
        ApiJsonContext.Default.WatchEventJobRun);

    public static WatchableList<RegistryItem> Registries() => new(
        ImageVolumeNetworkMapper.Registries,
        item => item.Host,
        (state, host) => ImageVolumeNetworkMapper.Registries(state).FirstOrDefault(r => r.Host == host),
        (_, change) => change is ObjectChange.Of<Model.Registries.StoredRegistryLogin> { Latest: var registry } ? [registry.Host] : [],
        ApiJsonContext.Default.ListResponseRegistryItem,
        ApiJsonContext.Default.WatchEventRegistryItem);

    public static WatchableList<SecretItem> Secrets(SecretKind kind) => new(
        state => state.Secrets.Where(s => s.Kind == kind).Select(s => s.Name).Distinct().Order(StringComparer.Ordinal).Select(name => ItemOf(state, state.FindSecret(kind, name)!)),
        item => item.Name,
        (state, name) => state.FindSecret(kind, name) is { } newest ? ItemOf(state, newest) : null,
        (state, change) => change switch
        {
            ObjectChange.Of<StoredSecretVersion> { Latest: var secret } when secret.Kind == kind => [secret.Name],
            ObjectChange.Of<Service> { Latest: var service } => service.Container.GrantsOf(kind).Select(g => g.Source),
            _ => [],
        },
        ApiJsonContext.Default.ListResponseSecretItem,
        ApiJsonContext.Default.WatchEventSecretItem)
    {
        PartFor = (_, item, caller) => caller.MaySee(item.Stack) ? item : null,
    };

    public static SecretItem ItemOf(Snapshot state, StoredSecretVersion secret) =>
        new(secret.Name, secret.Version, secret.Stack, secret.CreatedAt, secret.CreatedBy, [.. SecretConsumerFinder.Of(state, secret.Kind, secret.Name).Select(s => s.FullName)])
        {
            RestoredVersion = secret.RestoredVersion,
            Labels = secret.Labels,
        };

    public static WatchableList<SecretVersionItem> SecretVersions(SecretKind kind, string name) => new(
        state => SecretItemMapper.Versions(state, kind, name),
        item => $"{item.Version}",
        (state, version) => SecretItemMapper.Versions(state, kind, name).FirstOrDefault(v => $"{v.Version}" == version),
        (state, change) => change switch
        {
            ObjectChange.Of<StoredSecretVersion> { Latest: var secret } when secret.Kind == kind && secret.Name == name => state.VersionsOf(kind, name).Append(secret).Select(v => $"{v.Version}").Distinct(),
            ObjectChange.Of<Service> or ObjectChange.Of<ServiceTask> => state.VersionsOf(kind, name).Select(v => $"{v.Version}"),
            _ => [],
        },
        ApiJsonContext.Default.ListResponseSecretVersionItem,
        ApiJsonContext.Default.WatchEventSecretVersionItem);

    public static WatchableList<SecretConsumerItem> SecretUses(SecretKind kind, string name) => new(
        state => SecretItemMapper.Uses(state, kind, name),
        use => use.Key,
        (state, key) => SecretItemMapper.Use(state, kind, name, key),
        (_, change) => change switch
        {
            ObjectChange.Of<Service> { Latest: var service } => [SecretConsumerItem.KeyOf(service.Id, task: null)],
            ObjectChange.Of<ServiceTask> { Latest: var task } => [SecretConsumerItem.KeyOf(task.ServiceId, task.Id), SecretConsumerItem.KeyOf(task.ServiceId, task: null)],
            _ => [],
        },
        ApiJsonContext.Default.ListResponseSecretConsumerItem,
        ApiJsonContext.Default.WatchEventSecretConsumerItem);

    public static WatchableList<JoinTokenItem> JoinTokens(TimeProvider time) => new(
        state => state.JoinTokens.OrderByDescending(t => t.CreatedAt).ThenBy(t => t.Id).Select(t => JoinTokenItemMapper.Of(t, time.GetUtcNow())),
        item => item.Id.ToString(),
        (state, id) => state.Find(JoinTokenId.Parse(id)) is { } token ? JoinTokenItemMapper.Of(token, time.GetUtcNow()) : null,
        (_, change) => change is ObjectChange.Of<JoinToken> { Latest: var token } ? [token.Id.ToString()] : [],
        ApiJsonContext.Default.ListResponseJoinTokenItem,
        ApiJsonContext.Default.WatchEventJoinTokenItem);

    private static bool IsJob(Service service, bool isScheduled) => service.Spec.Mode.IsJob && (!isScheduled || service.Spec.Cron is not null);

    private static bool Is(string value, string? wanted) => wanted is null || value == wanted;

    private static Deployment Listed(Deployment deployment, bool isBrief) => isBrief ? deployment with { Tasks = [] } : deployment;

    private static string ImageId(ImageItem image) => image.Identity is null ? image.Reference : $"{image.Reference} {image.Identity}";

    private static IEnumerable<string> ImagesBefore(ObjectChange change) => change switch
    {
        ObjectChange.Of<Service> { Old: { } old } => [old.Spec.Container.Image],
        ObjectChange.Of<ImageInventory> { Old: { } old } => old.Images.SelectMany(i => i.Tags.Select(t => $"{t} {i.Identity}")),
        _ => [],
    };

    private static IEnumerable<string> MountedBy(Snapshot state, Service? service) => (service?.GetVolumes(service.Spec.Container) ?? [])
        .SelectMany(name => state.Volumes.Select(v => v.Name).Where(volume => Model.Volumes.VolumeNameTemplate.Matches(name, volume)));

    private static IEnumerable<string> GetVolumes(Node? node) =>
        (node?.MadeVolumes ?? []).Select(v => v.Name).Concat((node?.VolumeCopies ?? []).Select(v => v.Name));
}
