using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>The changes of managers that users request. Pure: <see cref="MembershipLoop"/> carries them out.</summary>
/// <remarks>Each method returns why it has changed nothing, or null on success. All are safe to repeat.</remarks>
internal sealed class ManagerChanges(ChangeContext change, Func<NodeId, bool> isReachable, bool hasExternalEtcd)
{
    private readonly Snapshot _state = change.Tx.State;

    /// <summary>What the changes so far put at risk.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>What the changes so far do, for their review.</summary>
    public List<string?> Effects { get; } = [];

    /// <summary>What to do about the last refusal; null if its text says it all.</summary>
    public NextStep? NextStep { get; private set; }

    /// <param name="peerPort">The port on which the managers will replicate; null if it is unknown.</param>
    public string? Promote(IReadOnlyList<Node> nodes, int? peerPort)
    {
        if (nodes.FirstOrDefault(n => _state.FindMember(n.Id)?.Phase == ManagerPhase.Leaving) is { } leaving)
            return $"Node {leaving.Name} is being demoted. Retry when 'gantry cluster status' no longer lists it.";
        var added = nodes.Where(node => !IsMember(node)).ToList();
        if (added.FirstOrDefault(node => node is { State: not NodeState.Ready, HasNoWorker: false }) is { } absent)
            return $"Node {absent.Name} is not ready, so it cannot be promoted. See 'gantry node ls'.";
        if (_state.Nodes.Count(IsMember) + added.Count > ManagerMember.MaxCount)
            return $"A cluster can have at most {ManagerMember.MaxCount} managers. Demote one first.";
        if (
            added.Count > 0
            && !hasExternalEtcd
            && _state.Nodes.FirstOrDefault(n => n.IsManager && !isReachable(n.Id)) is { } dead
        )
        {
            NextStep = NextSteps.DemoteNode(dead.Name);
            return $"Manager {dead.Name} is unreachable, and must be started or demoted before you add another.";
        }
        if (!hasExternalEtcd && FindPublisher(peerPort) is { } publisher)
            return $"Service {publisher.FullName} publishes port {peerPort}, which several managers need for replication. Publish another port, or start the nodes with another --peer-listen.";

        WarnOfStrandedServices(added, isManager: true);
        Effects.Add(
            Wording.Describe(
                added.ConvertAll(node => node.Name),
                "becomes a manager, and gets all keys and secrets of the cluster",
                "become managers, and get all keys and secrets of the cluster"
            )
        );
        Effects.Add(DescribeTolerance(_state.Nodes.Count(IsMember) + added.Count));
        foreach (var node in added)
            Put(
                ManagerMember.CreateJoining(node.Id, change.Ids, change.Now),
                ManagerEventType.Promoted,
                $"promoted node {node.Name} to a manager"
            );
        return null;
    }

    public string? Demote(IReadOnlyList<Node> nodes)
    {
        var remaining = _state
            .Nodes.Where(n =>
                n.IsManager
                && _state.FindMember(n.Id)?.Phase != ManagerPhase.Leaving
                && nodes.All(demoted => demoted.Id != n.Id)
            )
            .ToList();
        if (remaining.Count == 0)
            return "The cluster would have no manager. Promote another node first.";
        var dead = remaining.Where(node => !isReachable(node.Id)).Select(node => node.Name).ToList();
        if (hasExternalEtcd ? dead.Count == remaining.Count : dead.Count * 2 >= remaining.Count)
            return $"The remaining managers would have no quorum, because these are unreachable: {string.Join(", ", dead)}. Start them, or demote them first.";

        WarnOfStrandedServices(nodes, isManager: false);
        Effects.Add(
            Wording.Describe(
                [.. nodes.Where(IsMember).Select(node => node.Name)],
                "stops serving the API and the web UI. Its containers keep running",
                "stop serving the API and the web UI. Their containers keep running"
            )
        );
        Effects.Add(DescribeTolerance(remaining.Count));
        foreach (var node in nodes)
        {
            if (_state.FindMember(node.Id) is { Phase: not ManagerPhase.Leaving } member)
                Put(
                    member with
                    {
                        Phase = ManagerPhase.Leaving,
                        Problem = null,
                    },
                    ManagerEventType.Demoted,
                    $"demoted node {node.Name} to a worker"
                );
        }

        return null;
    }

    public string? TransferLeadership(Node node, long term)
    {
        if (_state.FindMember(node.Id) is not { Phase: ManagerPhase.Active } member || !isReachable(node.Id))
            return $"Node {node.Name} is not a reachable manager. See 'gantry cluster status'.";
        Put(
            member with
            {
                SuccessorOfTerm = term,
            },
            ManagerEventType.Transferring,
            $"asked manager {node.Name} to become the leader"
        );
        return null;
    }

    private string DescribeTolerance(int managers)
    {
        var spare = hasExternalEtcd ? managers - 1 : (managers - 1) / 2;
        return $"The cluster then has {Wording.Count(managers, "manager")}, and "
            + (spare == 0 ? "stops accepting changes if one fails." : $"tolerates the loss of {spare}.");
    }

    private void WarnOfStrandedServices(IEnumerable<Node> nodes, bool isManager)
    {
        foreach (var stranded in DescribeStrandedServices(nodes, isManager))
        {
            Effects.Add(stranded);
            Warnings.Add($"{stranded} Change them, or move the volume with 'gantry volume move'.");
        }
    }

    private IEnumerable<string> DescribeStrandedServices(IEnumerable<Node> nodes, bool isManager) =>
        from node in nodes
        from task in _state.GetTasksOnNode(node.Id).Where(task => task is { IsLive: true, Slot: > 0 })
        from use in _state.GetUses(task).Take(1)
        where
            !new LoadIndependentNodeRequirements(use.Service.Spec.Placement).MeetsConstraints(
                node with
                {
                    IsManager = isManager,
                }
            )
        select $"{task.Name} has its volume {use.Volume.Name} on {node.Name}, where its constraints then no longer let it start.";

    // A single manager does not listen on the port, so a deploy may have taken it.
    private Service? FindPublisher(int? tcpPort) =>
        _state.Services.FirstOrDefault(service =>
            !service.IsRemoved
            && service.Spec.GetAllPorts().Any(port => port.Published == tcpPort && port.Protocol == "tcp")
        );

    private bool IsMember(Node node) => node.IsManager || _state.FindMember(node.Id) is not null;

    private void Put(ManagerMember member, string eventType, string action)
    {
        change.Tx.Put(member);
        change.Tx.AddEvent(
            change.Actor.CreateEvent(change.Now, eventType, $"{change.Actor} {action}.") with
            {
                NodeId = member.NodeId,
            }
        );
    }
}
