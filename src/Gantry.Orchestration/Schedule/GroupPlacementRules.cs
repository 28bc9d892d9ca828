using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Keeps the members of a <see cref="PlacementGroup"/> on one node. Pure.
/// </summary>
internal static class GroupPlacementRules
{
    private const string Advice = "let the services run on the same nodes";

    /// <returns>The same request if the group rules out no node, or the slot has to stay with its own data.</returns>
    public static PlacementRequest Apply(PlacementRequest request, Snapshot state, Service service, int slot)
    {
        if (request.IsTiedToData || PlacementGroup.Find(state, service) is not { } group)
            return request;
        var refusals = FindRefusals(state, group, service, slot);
        if (refusals.Count == 0)
            return request;
        return request.TieToData(state.Nodes.Where(node => refusals.ContainsKey(node.Id)), node => refusals[node.Id]);
    }

    /// <summary>Adds the reservations of the service's sidecars, which have no choice of a node.</summary>
    /// <returns>The same request if they reserve nothing.</returns>
    public static PlacementRequest AddSidecars(PlacementRequest request, Snapshot state, Service service)
    {
        var total = request.Reservation;
        foreach (var sidecar in state.GetServices(service.Stack))
        {
            if (!sidecar.IsRemoved && sidecar.Container.SidecarOf == service.Name)
                total = total.Add(sidecar.Container.Reservation);
        }

        return total == request.Reservation ? request : request with { Reservation = total };
    }

    /// <summary>
    /// Whether a task that fits on no node of its group runs elsewhere, until it can rejoin. It never leaves the data of a member.
    /// </summary>
    public static bool MayRunApart(Snapshot state, Service service, int slot) =>
        PlacementGroup.Find(state, service) is not { } group
        || !ListTiedMembers(state, group, service, slot)
            .Any(member => state.FindAvailableUse(member, slot) is not null);

    /// <summary>Whether the task is on a ready node that its group rules out.</summary>
    public static bool IsApart(Snapshot state, PlacementGroup group, Service service, ServiceTask task) =>
        task.NodeId is { } node
        && state.Find(node) is { State: NodeState.Ready }
        && FindRefusals(state, group, service, task.Slot).ContainsKey(node);

    /// <summary>Whether the task is apart from its group, and could run on a node with it.</summary>
    public static bool CanRejoin(
        Snapshot state,
        PlacementGroup group,
        Service service,
        ServiceTask task,
        DateTimeOffset now
    )
    {
        if (
            !IsApart(state, group, service, task) || PendingTaskScheduler.RankNodes(state, task, now) is not { } ranking
        )
            return false;
        var refused = ranking.Refusals.Select(refusal => refusal.NodeId).ToHashSet();
        var ruledOut = FindRefusals(state, group, service, task.Slot);
        return state.Nodes.Any(node => !refused.Contains(node.Id) && !ruledOut.ContainsKey(node.Id));
    }

    /// <summary>Returns a sentence for each group of a deploy whose members have nodes, but none in common.</summary>
    /// <remarks>What is deployed already stays valid.</remarks>
    public static IEnumerable<string> FindConflicts(Snapshot state, StackSpec stack)
    {
        var tmpfs = stack.Volumes.Where(volume => !volume.IsPersistent).Select(volume => volume.Name).ToHashSet();
        var conflicts = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var service in stack.Services.Where(service => service.Placement.Constraints.Count > 0))
        {
            if (PlacementGroup.Find(service, stack.Services, tmpfs.Contains) is not { } group)
                continue;
            if (!HasConflict(state, group) || group.Members.All(member => IsDeployed(state, stack, member)))
                continue;
            var names = string.Join(" and ", group.Members.Select(member => $"'{member.Name}'"));
            conflicts.Add(
                $"Services {names} share a namespace or a tmpfs volume, so they must run on one node, but no node meets the constraints of all. "
                    + "Change the constraints. If they share no files, give each its own tmpfs mount."
            );
        }

        return conflicts;
    }

    private static bool HasConflict(Snapshot state, PlacementGroup group)
    {
        var members = group.Members.Select(member => new LoadIndependentNodeRequirements(member.Placement)).ToList();
        var hasEachANode = members.TrueForAll(member => state.Nodes.Any(member.MeetsConstraints));
        return hasEachANode && !state.Nodes.Any(node => members.TrueForAll(member => member.MeetsConstraints(node)));
    }

    private static bool IsDeployed(Snapshot state, StackSpec stack, ServiceSpec member) =>
        state.FindService(stack.Name, member.Name) is { IsRemoved: false } deployed
        && deployed.FileSpec.Placement.Constraints.SequenceEqual(member.Placement.Constraints);

    private static Dictionary<NodeId, (string Reason, string Change)> FindRefusals(
        Snapshot state,
        PlacementGroup group,
        Service service,
        int slot
    )
    {
        if (group.IsFollower(service))
            return FindNodesWithoutLeader(state, state.FindService(service.Stack, group.Leader.Name)!);

        Dictionary<NodeId, (string Reason, string Change)> refusals = [];
        foreach (var member in ListTiedMembers(state, group, service, slot))
        {
            // While the node of the data takes no tasks, the others run elsewhere without this member.
            if (state.FindAvailableUse(member, slot) is { } use)
            {
                var home = state.Find(use.FindHome(node: null)!.Node)!;
                foreach (var node in state.Nodes.Where(node => node.Id != home.Id))
                    refusals.TryAdd(node.Id, VolumeFilter.DescribeRejection(use.Volume.Name, [home], node));
            }

            var requirements = new LoadIndependentNodeRequirements(member.Spec.Placement);
            foreach (var node in state.Nodes.Where(node => !requirements.MeetsConstraints(node)))
                refusals.TryAdd(
                    node.Id,
                    ($"it must run beside {member.FullName}, whose constraints rule this node out", Advice)
                );
        }

        return refusals;
    }

    /// <summary>Returns the members whose ties apply to a slot of this service. Only the leader has any.</summary>
    private static IEnumerable<Service> ListTiedMembers(Snapshot state, PlacementGroup group, Service service, int slot)
    {
        if (service.Name != group.Leader.Name)
            return [];
        return group
            .Members.Skip(1)
            .Select(spec => state.FindService(service.Stack, spec.Name)!)
            .Where(member => slot <= member.Spec.Replicas);
    }

    private static Dictionary<NodeId, (string Reason, string Change)> FindNodesWithoutLeader(
        Snapshot state,
        Service leader
    )
    {
        var used = state
            .GetTasks(leader.Id)
            .Where(task => task.IsLive)
            .Select(task => task.NodeId)
            .OfType<NodeId>()
            .ToHashSet();
        if (used.Count == 0)
            return [];
        var refusal = ($"it shares a tmpfs volume with {leader.FullName}, which does not run there", Advice);
        return state.Nodes.Where(node => !used.Contains(node.Id)).ToDictionary(node => node.Id, _ => refusal);
    }
}
