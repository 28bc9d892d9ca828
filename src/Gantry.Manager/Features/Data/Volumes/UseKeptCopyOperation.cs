using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Makes a kept or standby copy the current data of its volume. The data that it replaces becomes a kept copy.</summary>
internal sealed class UseKeptCopyOperation(
    StateStore store,
    NodeClient nodeClient,
    VolumeCopyInspector volumeCopies,
    ChangeVolumeHomeOperation changeVolumeHome
)
{
    /// <exception cref="ApiProblemException">There is no such copy, or it cannot be used now.</exception>
    public async Task<VolumeItem> RunAsync(
        string volume,
        VolumeUseRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        await volumeCopies.RefreshAsync([volume, request.Copy!], ct);
        var state = store.Current;
        ApiProblemFactory.ThrowIfRestoring(state);
        var copy = FindCopy(state, volume, request);
        var node = copy.Node!;
        var from = request.From is null ? null : state.ResolveNode(request.From);
        if (FindProblem(state, copy) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        if (call.IsDryRun)
            return Describe(state);

        var notes = await InstallAsync(copy, ct);
        await volumeCopies.RefreshAsync([volume, copy.Name], CancellationToken.None);
        await volumeCopies.WaitForRestoreAsync(volume, node.Id, CancellationToken.None);
        return await changeVolumeHome.RunAsync(Complete, Describe, call, CancellationToken.None);

        string? Complete(ChangeContext context)
        {
            var message = $"{context.Actor} made the copy {copy.Name} on node {node.Name} the data of volume {volume}.";
            context.RecordEvent(
                EventType.VolumeRestored,
                string.Join(' ', notes.Prepend(message)),
                state.FindVolume(volume)?.Stack
            );

            // Without a home, other nodes may have copies that would leave the choice open.
            return context.Tx.State.FindVolume(volume) is { Homes.Count: > 0 }
                ? VolumeHomeOperations.CompleteRestore(context, volume, node, from, backup: null)
                : VolumeHomeOperations.Use(context, volume, node, from);
        }

        VolumeItem Describe(Snapshot after) =>
            VolumeItemMapper.Find(after, volume) ?? new VolumeItem(volume, null, "local", false, [], []);
    }

    private static DataCopy FindCopy(Snapshot state, string volume, VolumeUseRequest request)
    {
        var node = request.Node is null ? null : state.ResolveNode(request.Node);
        var found = DataInventory
            .Read(state)
            .ListOnNodes(volume)
            .Where(copy => copy.IsRenamed && copy.Name == request.Copy && (node is null || copy.Node!.Id == node.Id))
            .ToList();
        if (found.Count == 0)
            throw ApiProblemFactory.CreateNotFound(
                $"Volume {volume} has no copy '{request.Copy}'{(node is null ? "" : $" on node {node.Name}")}. List its copies with 'gantry volume ls'."
            );
        if (found.Count > 1)
            throw ApiProblemFactory.CreateAmbiguous(
                $"Several nodes have a copy '{request.Copy}': {string.Join(", ", found.Select(copy => copy.Node!.Name))}. Choose one with --node."
            );
        return found[0];
    }

    private static string? FindProblem(Snapshot state, DataCopy copy)
    {
        if (copy.Problem is { } problem)
            return $"The copy {copy.Name} cannot be used. {problem}";
        if (copy.Node!.State != NodeState.Ready)
            return $"Node {copy.Node.Name}, which has the copy, is not ready.";
        if (state.FindVolume(copy.Subject) is { } volume && !state.IsLocal(volume))
            return $"Volume {volume.Name} is not stored on a node. Save the copy with 'gantry volume backup {copy.Name} FILE', and restore that file with 'gantry volume restore {volume.Name} FILE'.";
        return VolumeLocator.FindConflict(state, copy.Subject)
            ?? VolumeLocator.FindRestoreObstacle(state, copy.Subject, copy.Node, isForced: true);
    }

    private async Task<IReadOnlyList<string>> InstallAsync(DataCopy copy, CancellationToken ct)
    {
        var node = copy.Node!;
        var spec = VolumeLocator.GetSpecToRestore(store.Current, copy.Subject, node);
        try
        {
            return await nodeClient.CallAsync(node.Id, new NodeCommand.InstallKeptCopy(spec, copy.Name), ct);
        }
        catch (NodeOperationException ex) when (!ex.IsTransient)
        {
            throw ApiProblemFactory.CreateRefused($"Node {node.Name} cannot use the copy {copy.Name}: {ex.Reason}");
        }
    }
}
