using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Drains a node, reboots it, and gives it its earlier availability back, also after a failure.</summary>
internal sealed class RebootHandler(TimeProvider time) : INodeOperationHandler
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <exception cref="ApiProblemException">The reboot would stop services or managers that it need not.</exception>
    public static NodeOperation Enqueue(ChangeContext change, Node node, bool force)
    {
        var state = change.Tx.State;
        if (
            state
                .GetAll<NodeOperation>()
                .FirstOrDefault(other =>
                    other is { IsActive: true, Type: NodeOperationType.Reboot or NodeOperationType.Upgrade }
                ) is
            { } running
        )
            throw ApiProblemFactory.CreateConflict(
                $"Nodes restart one at a time, and operation {running.Id} is in progress. Wait for it, or cancel it."
            );
        if (
            node.IsManager
            && state.Nodes.FirstOrDefault(other =>
                other is { IsManager: true, State: NodeState.Down or NodeState.Suspected }
            )
                is { } down
        )
            throw ApiProblemFactory.CreateRefused(
                $"Manager {down.Name} is not reachable, so a reboot of {node.Name} could cost the managers their quorum. Repair or demote it first."
            );

        var drain = DrainOutcome.Simulate(state, node, isForced: true, change.Now);
        if (drain.Unreplaced.FirstOrDefault(unreplaced => unreplaced.Stays) is { Task: var staying })
            throw ApiProblemFactory.CreateRefused(
                $"Node {node.Name} cannot be drained: several replicas of {staying.Stack}_{staying.Service} cannot be replaced, and a drain does not stop them all. Scale the service down first, or reboot on the machine itself."
            );

        var volumes = ListData(state, node, change.Now);
        if (volumes.Count > 0 && !force)
            throw ApiProblemFactory
                .CreateRefused(
                    $"Node {node.Name} has the data of {string.Join(", ", volumes)}, so the services that use it would be down during the reboot."
                )
                .WithNextStep(NextSteps.ForceReboot(node.Name));

        if (
            !force
            && DrainOutcome.Simulate(state, node, isForced: false, change.Now).DescribeWaitingReplacement()
                is { } waiting
        )
            throw ApiProblemFactory
                .CreateRefused(
                    $"A reboot of {node.Name} would stop a task that cannot be replaced now. {waiting} Repair that service first if you can."
                )
                .WithNextStep(NextSteps.ForceReboot(node.Name));

        change.RecordEvent(
            NodeOperationEventType.RebootRequested,
            $"{change.Actor} requested a reboot of node {node.Name}."
        );
        var batch = new NodeOperationBatch(change);
        var reboot = batch.Add(NodeOperationType.Reboot, $"node/{node.Name}", node.Id, Timeout);
        batch.Add(NodeOperationType.Reboot, reboot.Subject, node: null, 2 * Timeout, undo =>
            undo with
            {
                IsRollback = true,
                DependsOn = [reboot.Id],
            }
        );
        return reboot;
    }

    /// <summary>Describes a reboot that <see cref="Enqueue"/> accepts.</summary>
    public static ChangeReview Review(Snapshot state, Node node, DateTimeOffset now)
    {
        var drain = DrainOutcome.Simulate(state, node, isForced: true, now);
        var down = drain.Unreplaced.Select(unreplaced => $"{unreplaced.Task.Stack}_{unreplaced.Task.Service}").ToList();
        var (tasks, volumes) = (state.CountReservingTasks(node.Id), ListData(state, node, now));
        return ChangeReview.Disruptive(
            down is []
                ? null
                : $"The tasks of {Wording.List(down)} on {node.Name} cannot run elsewhere, and are down until it is back.",
            volumes is [] ? null : $"The data of {Wording.List(volumes)} cannot be used meanwhile.",
            tasks == 0
                ? $"Node {node.Name} reboots. It has no tasks."
                : $"Node {node.Name} is drained of {Wording.Count(tasks, "task")}, and reboots.",
            node.IsManager && state.Nodes.Count(other => other.IsManager) < 3
                ? "Nobody can manage the cluster meanwhile."
                : null
        );
    }

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.Reboot;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        if (attempt.Operation.IsRollback)
        {
            await attempt.UpdateAsync(change => RestoreAvailability(change, attempt.Operation.DependsOn[0]), ct);
            return;
        }

        var id = attempt.NodeId;
        if (attempt.Operation.Reboot is null)
        {
            var bootId = await attempt.SendAsync(new NodeCommand.PrepareReboot(), ct);
            await attempt.UpdateAsync(change => SaveStart(change, attempt.Operation.Id, bootId), ct);
        }

        await attempt.UpdateAsync(change => SetAvailability(change, id, NodeAvailability.Drain), ct);
        await attempt.LogAsync("Waiting until the node has no tasks.", ct);
        await attempt.WaitUntilAsync(state => state.CountReservingTasks(id) == 0, ct);

        await attempt.LogAsync("Waiting until the node has rebooted.", ct);
        while (!await TryRebootAsync(attempt, ct))
            await Task.Delay(ReconnectDelay, time, ct);
        await attempt.WaitUntilAsync(state => state.Find(id) is null or { State: NodeState.Ready }, ct);

        await attempt.UpdateAsync(change => RestoreAvailability(change, attempt.Operation.Id), ct);
    }

    private static List<string> ListData(Snapshot state, Node node, DateTimeOffset now) =>
        [
            .. DrainPlanBuilder.FindVolumes(state, node, now).Select(volume => volume.Name),
            .. HostFolderRules.FindPinned(state, node.Id).Select(pinned => pinned.Folder.ExpandPath()).Distinct(),
            .. state.Volumes.Where(volume => volume.Spec.SharedOn == node.Name).Select(volume => volume.Name),
        ];

    private static void RestoreAvailability(ChangeContext change, int operation)
    {
        var state = change.Tx.State;
        if (state.FindOperation(operation) is { NodeId: { } node, Reboot: { } start } && state.Find(node) is not null)
            SetAvailability(change, node, start.Availability);
    }

    private static void SaveStart(ChangeContext change, int id, string bootId)
    {
        var operation = change.Tx.State.FindOperation(id)!;
        var availability = change.Tx.State.Find(operation.NodeId!.Value)?.Availability ?? NodeAvailability.Active;
        change.Tx.Put(operation with { Reboot = new(bootId, availability) });
    }

    private static void SetAvailability(ChangeContext change, NodeId node, NodeAvailability availability) =>
        UpdateNodeSettingsOperation.Apply(
            change.Tx,
            node,
            new NodeUpdateRequest(availability) { Force = true },
            NodeEtagPrecondition.None,
            change.Actor,
            change.Now
        );

    // Losing the connection is what a reboot looks like, so it does not count as a failed attempt.
    private static async Task<bool> TryRebootAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        try
        {
            await attempt.SendAsync(new NodeCommand.Reboot(attempt.Operation.Reboot!.BootId), ct);
            return true;
        }
        catch (NodeOperationException ex) when (ex.IsTransient)
        {
            return false;
        }
    }
}
