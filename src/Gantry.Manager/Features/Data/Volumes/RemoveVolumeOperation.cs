using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Removes a volume with its data from nodes. Safe to repeat.</summary>
internal sealed class RemoveVolumeOperation(StateStore store, NodeClient nodeClient, TimeProvider time)
{
    /// <param name="isEverywhere">Whether these are all nodes that have the volume.</param>
    /// <remarks>A dry run only checks whether services use the volume.</remarks>
    /// <returns>The names of the nodes from which the volume was, or would be, removed.</returns>
    /// <exception cref="NodeOperationException">
    /// A node cannot be reached. The volume has already been removed from the preceding nodes.
    /// </exception>
    public async Task<IReadOnlyList<string>> RunAsync(
        string volume,
        IReadOnlyList<Node> nodes,
        bool isEverywhere,
        RequestContext call,
        CancellationToken ct
    )
    {
        var isOperator = call.Caller.Access >= AccessLevel.Operate;
        if (CheckNotInUse(store.Current, volume, nodes) is { } used)
            throw used;
        foreach (var node in call.IsDryRun ? [] : nodes)
        {
            try
            {
                await nodeClient.CallAsync(
                    node.Id,
                    new NodeCommand.RemoveVolume(volume, AllowsForeign: isOperator && nodes.Count == 1),
                    ct
                );
            }
            catch (NodeOperationException ex) when (!ex.IsTransient)
            {
                throw ApiProblemFactory.CreateRefused($"Node {node.Name} did not remove volume {volume}: {ex.Reason}");
            }

            await store.UpdateAsync(
                tx => Forget(tx, volume, node.Id, call.Actor, time.GetUtcNow()),
                CancellationToken.None
            );
        }

        if (
            isEverywhere
            && await store.UpdateAsync(
                tx => RemoveStandalone(tx, volume, call.Actor, time.GetUtcNow()),
                call.IsDryRun,
                ct
            )
                is { } stillUsed
        )
            throw stillUsed;
        return [.. nodes.Select(n => n.Name)];
    }

    /// <returns>The refusal to delete the last copy of lost data; null if these copies can go.</returns>
    public static ApiProblemException? CheckNotLastCopy(Snapshot state, IReadOnlyCollection<DataCopy> removed) =>
        DataLoss.Find(state, removed).FirstOrDefault() is { } loss
            ? ApiProblemFactory
                .CreateRefused(loss.DescribeLastCopy())
                .WithNextStep(DataNextSteps.ResetVolume(loss.Copy.Subject))
            : null;

    /// <returns>Why the record of the volume must stay; null if it is gone, or belongs to a stack.</returns>
    private static ApiProblemException? RemoveStandalone(Transaction tx, string name, Actor actor, DateTimeOffset now)
    {
        if (tx.State.FindVolume(name) is not { IsStandalone: true } volume)
            return null;

        // A service may have been deployed while the nodes removed the data.
        if (CheckNotInUse(tx.State, name, nodes: []) is { } used)
            return used;
        tx.Remove(volume);
        tx.AddEvent(actor.CreateEvent(now, EventType.VolumeRemoved, $"{actor} removed volume {name}."));
        return null;
    }

    private static ApiProblemException? CheckNotInUse(Snapshot state, string volume, IReadOnlyList<Node> nodes)
    {
        if (state.FindVolume(volume)?.Move is { IsActive: true })
            return ApiProblemFactory
                .CreateRefused($"Volume {volume} is being moved.")
                .WithNextStep(DataNextSteps.CancelMove(volume));

        var ids = nodes.Select(node => (NodeId?)node.Id).DefaultIfEmpty().ToList();
        var users = ids.SelectMany(node => DataLoss.FindUsers(state, volume, node))
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        if (users.Count > 0)
        {
            var (noun, pronoun) = users.Count == 1 ? ("service", "it") : ("services", "them");
            return ApiProblemFactory
                .CreateRefused(
                    $"Volume {volume} is used by {noun} {string.Join(", ", users)}. Remove {pronoun} first, or remove the volume from the compose file and deploy again."
                )
                .WithNextStep(DataNextSteps.RemoveService(users[0]));
        }

        var removed = DataInventory
            .Read(state)
            .OnNodes.Where(copy => copy.Name == volume && ids.Contains(copy.Node!.Id));
        return CheckNotLastCopy(state, [.. removed]);
    }

    // Otherwise services would still be sent to the node for data that is gone.
    private static void Forget(Transaction tx, string volume, NodeId id, Actor actor, DateTimeOffset now)
    {
        if (tx.State.FindVolume(volume) is { } existing && existing.Nodes.Contains(id))
            tx.Put(existing.RemoveNode(id));
        if (tx.State.Find(id) is not { } node)
            return;
        tx.Put(node.RemoveVolumes([volume]));
        tx.AddEvent(
            actor.CreateEvent(
                now,
                EventType.VolumeRemoved,
                $"{actor} removed volume {volume} and its data from node {node.Name}."
            ) with
            {
                NodeId = id,
            }
        );
    }
}
