using Gantry.Manager.NodeCalls;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.VolumeMoves;

/// <summary>The first and the last step of a sync of standby copies, which a move to their node also takes.</summary>
/// <remarks>Methods throw <see cref="NodeOperationException"/> if a worker cannot be reached, or refuses.</remarks>
internal static class StandbyCalls
{
    public static List<VolumeSpec> GetSpecs(List<Volume> volumes) =>
        volumes.ConvertAll(v => v.Spec with { Stack = v.Stack });

    /// <summary>
    /// Makes the target keep, under another name, each standby copy that does not come from the home's data. It must
    /// precede whatever overwrites or removes a copy.
    /// </summary>
    /// <param name="update">Commits a change to the store.</param>
    /// <returns>Whether a copy was kept.</returns>
    public static async Task<bool> KeepOtherDataAsync(
        NodeClient nodeClient,
        (NodeId From, NodeId To) nodes,
        List<Volume> volumes,
        Func<Action<Transaction>, Task> update,
        DateTimeOffset now,
        CancellationToken ct
    )
    {
        var names = volumes.ConvertAll(volume => volume.Name);
        var lineages = await nodeClient.CallAsync(nodes.From, new NodeCommand.GetLineages(names), ct);
        var notes = await nodeClient.CallAsync(
            nodes.To,
            new NodeCommand.AssignStandby(GetSpecs(volumes), lineages),
            ct
        );
        if (notes.Count == 0)
            return false;
        await update(tx =>
        {
            names.ForEach(name => Forget(tx, name, nodes.To));
            foreach (var note in notes)
                tx.AddEvent(
                    new ClusterEvent(now, EventType.VolumeStale, note) { Stack = volumes[0].Stack, NodeId = nodes.To }
                );
        });
        return true;
    }

    /// <summary>Records that the node has no standby copy of the volume.</summary>
    public static void Forget(Transaction tx, string name, NodeId node)
    {
        if (tx.State.FindVolume(name) is { } volume && volume.Standby?.Node == node)
            tx.Put(volume with { Standby = null });
    }

    /// <param name="maxPause">Null for a move, whose tasks stop instead.</param>
    /// <returns>Whether the target has a whole copy, and how many of its blocks are damaged.</returns>
    public static async Task<(bool HasCopy, int DamagedBlocks)> ConnectAsync(
        VolumeCopyRelay relay,
        NodeClient nodeClient,
        (NodeId From, NodeId To) nodes,
        List<Volume> volumes,
        DateTimeOffset syncedAt,
        TimeSpan? maxPause,
        CancellationToken ct
    )
    {
        var names = volumes.ConvertAll(volume => volume.Name);
        var whole = await nodeClient.CallAsync(nodes.To, new NodeCommand.SettleStandby(names), ct);
        var damage = whole is null
            ? await nodeClient.CallAsync(nodes.To, new NodeCommand.FindStandbyDamage(names), ct)
            : null;
        var send = new NodeCommand.SendVolumeCopy(names[0], names[1..])
        {
            Since = whole ?? damage?.SyncedAt,
            Damaged = damage?.Blocks,
            SyncedAt = maxPause is null ? null : syncedAt,
            MaxPause = maxPause,
        };
        await relay.ConnectAsync(
            nodeClient,
            nodes,
            send,
            () => new NodeCommand.ReceiveStandby(GetSpecs(volumes), syncedAt, relay.IsIncremental),
            ct
        );
        return (whole is not null, damage?.Blocks.Sum(blocks => blocks.Count) ?? 0);
    }

    /// <summary>Makes the target apply the sync that it has received.</summary>
    /// <returns>False if its copy was damaged or changed. The next sync repairs it.</returns>
    public static async Task<bool> TryCommitAsync(
        NodeClient nodeClient,
        NodeId target,
        List<Volume> volumes,
        DateTimeOffset syncedAt,
        CancellationToken ct
    )
    {
        var commit = new NodeCommand.SettleStandby(volumes.ConvertAll(volume => volume.Name), syncedAt);
        return await nodeClient.CallAsync(target, commit, ct) == syncedAt;
    }

    public static NodeOperationException CreateDamageException(List<Volume> volumes) =>
        new(
            $"The standby copy of {VolumeMoveTransitions.FormatNames(volumes)} is damaged, or somebody has changed it. It will be sent again."
        )
        {
            IsTransient = true,
        };
}
