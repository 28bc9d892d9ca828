using System.Text.RegularExpressions;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds the services whose replicas are the members of one clustered store (decision 0055). Pure.</summary>
internal static partial class QuorumGroup
{
    /// <summary>Fewer members cannot lose one and keep a majority.</summary>
    private const int MinDetectedMembers = 3;

    /// <returns>The services of the group, sorted by name and including this one; empty if it belongs to none.</returns>
    public static List<Service> Find(Snapshot state, Service service)
    {
        if (!CanBeMember(state, service))
            return [];

        List<Service> group = [service];
        var others = state
            .GetServices(service.Stack)
            .Where(other => MayBePeers(service, other) && CanBeMember(state, other) && HaveSeparateData(service, other))
            .ToList();
        while (others.Find(other => group.Exists(member => ArePeers(member, other))) is { } peer)
        {
            group.Add(peer);
            others.Remove(peer);
        }

        var min = service.Release.QuorumGroup is null && group.Count > 1 ? MinDetectedMembers : 2;
        return group.Sum(member => member.Spec.Replicas) >= min
            ? [.. group.OrderBy(member => member.Name, StringComparer.Ordinal)]
            : [];
    }

    /// <summary>A quick test that holds for all pairs of a group, and for some others.</summary>
    public static bool MayBePeers(Service one, Service other) =>
        one.Id != other.Id
        && one.Release.QuorumGroup == other.Release.QuorumGroup
        && (one.Release.QuorumGroup is not null || GetRepository(one) == GetRepository(other));

    /// <summary>Whether its containers may have to be reached by their peers before they can become healthy.</summary>
    public static bool NeedsPeersToStart(Snapshot state, Service service) =>
        service.FileSpec.Container.Hostname == service.Name
        || Find(state, service).Count > 0
        || state
            .GetServices(service.Stack)
            .Any(other =>
                other.FileSpec.Container.HealthCheck is not null
                && MayBePeers(service, other)
                && ArePeers(service, other)
            );

    /// <summary>Counts the members of a service's group that have a task on a node.</summary>
    public static int CountOnNode(Snapshot state, Service service, NodeId node) =>
        ListPlaced(state, Find(state, service)).Count(task => task.NodeId == node);

    /// <summary>Returns a warning for each group that the loss of one node would leave without a majority.</summary>
    public static IEnumerable<string> FindPlacementWarnings(Snapshot state) =>
        from service in state.Services
        let services = Find(state, service)
        where services.FirstOrDefault() == service && state.Nodes.Count() >= MinDetectedMembers
        let members = ListPlaced(state, services)
        from together in members.GroupBy(task => task.NodeId!.Value)
        where together.Count() > 1 && together.Count() * 2 >= members.Count
        from use in state.GetUses(together.Last()).Take(1)
        select $"{string.Join(" and ", together.Select(task => task.Name))} share node {state.GetNodeName(together.Key)}. "
            + $"If they form a quorum, it fails with that node. To separate them: gantry volume move {use.Volume.Name} --to NODE";

    private static List<ServiceTask> ListPlaced(Snapshot state, List<Service> group) =>
        [
            .. group
                .SelectMany(member => state.GetTasks(member.Id))
                .Where(task => task is { IsLive: true, NodeId: not null })
                .DistinctBy(task => task.Name),
        ];

    // A task that has done its work would count as a member that is down.
    private static bool CanBeMember(Snapshot state, Service service) =>
        service is { IsRemoved: false, FileSpec.Mode: ServiceMode.Replicated }
        && StorageSharing.HasOwnData(service)
        && !(
            service.FileSpec.Restart.Condition != RestartCondition.Any
            && (state.IsAwaited(service) || state.GetTasks(service.Id).All(task => task.HasCompleted))
        );

    private static bool HaveSeparateData(Service one, Service other) =>
        ListStorage(one).Except(ListStorage(other)).Any() && ListStorage(other).Except(ListStorage(one)).Any();

    private static IEnumerable<string?> ListStorage(Service service) =>
        service
            .Container.Mounts.Where(mount => mount is { Type: MountType.Bind, ReadOnly: false })
            .Select(mount => mount.Source)
            .Concat(service.GetVolumes(service.Container));

    private static bool ArePeers(Service one, Service other) =>
        one.Release.QuorumGroup is not null
        || OrdinalRegex().Replace(one.Name, "") == OrdinalRegex().Replace(other.Name, "")
        || Mentions(one.FileSpec.Container, other.Name)
        || Mentions(other.FileSpec.Container, one.Name);

    private static bool Mentions(ContainerSpec container, string name) =>
        container
            .Environment.Values.Concat(container.Command ?? [])
            .Concat(container.Entrypoint ?? [])
            .Concat(container.HealthCheck?.Test ?? [])
            .Any(text => text.Contains(name, StringComparison.Ordinal) && SeparatorRegex().Split(text).Contains(name));

    private static string GetRepository(Service service) =>
        ImageReferenceParser.GetRepository(service.FileSpec.Container.Image);

    [GeneratedRegex("[-_]?[0-9]+|(?:^|[-_])(?:[a-z]|primary|secondary|master|replica|slave|arbiter)(?=[-_]?[0-9]*$)")]
    private static partial Regex OrdinalRegex();

    [GeneratedRegex(@"[^\w-]")]
    private static partial Regex SeparatorRegex();
}
