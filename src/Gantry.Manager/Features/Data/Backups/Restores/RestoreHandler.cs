using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>The operation that restores volumes from one backup, and makes them the current data.</summary>
internal sealed class RestoreHandler(RepositoryGateway gateway, VolumeCopyInspector volumeCopies)
    : INodeOperationHandler
{
    private static readonly TimeSpan Timeout = TimeSpan.FromDays(7);

    public static void Enqueue(
        NodeOperationBatch batch,
        BackupSelection selection,
        NodeId node,
        string? path,
        IReadOnlyDictionary<string, string>? secrets = null
    )
    {
        var input = new RestoreInput(
            selection.Backup.Id,
            [.. selection.Snapshots.Select(snapshot => snapshot.Id)],
            selection.Targets,
            path
        )
        {
            CopiedSecrets = secrets,
        };
        batch.Add(NodeOperationType.RestoreVolumes, $"restore/{selection.Targets[0]}", node, Timeout, o =>
            o with
            {
                RepositoryStack = selection.Backup.Stack,
                Restore = input,
            }
        );
    }

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.RestoreVolumes;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var input = attempt.Operation.Restore!;
        var node = attempt.NodeId;
        var names = input.Volumes.Where(name => !HostPaths.IsPath(name)).ToList();

        // The services may have written to the restored data since an earlier attempt.
        try
        {
            if (!input.IsInstalled)
                await InstallAsync(attempt, input, ct);
        }
        catch (NodeOperationException ex) when (!ex.IsTransient && input.Path is null)
        {
            // If the repository is damaged, new backups may be too. Its check makes that a condition.
            if (attempt.State.FindBackup(input.Backup) is { Repository: var repository })
                await attempt.UpdateAsync(change => change.Tx.RequestCheck(repository), ct);
            throw;
        }

        foreach (var name in names)
            await volumeCopies.WaitForRestoreAsync(name, node, ct);
        await attempt.UpdateAsync(
            change =>
            {
                var state = change.Tx.State;
                var origin = state.FindBackup(input.Backup) is { IsPerNode: true } backup
                    ? state.FindNode(backup.Node)
                    : null;
                var whole = input.Path is null ? input.Backup : null;
                foreach (var name in names)
                {
                    if (
                        VolumeHomeOperations.CompleteRestore(change, name, state.Find(node)!, origin, whole) is
                        { } problem
                    )
                        throw new NodeOperationException(problem) { IsTransient = true };
                }

                HostFolderRestoreRules.Complete(change.Tx, input, state.Find(node)!);
                if (input.CopiedSecrets is { } secrets)
                    StackRefresh.CopySecrets(change, secrets);

                var restored = input.Path is { } path ? $"/{path} in {names[0]}" : string.Join(", ", input.Volumes);
                change.RecordEvent(
                    EventType.VolumeRestored,
                    $"{change.Actor} restored {restored} on node {state.GetNodeName(node)} from backup {input.Backup}.",
                    attempt.Operation.RepositoryStack
                );
            },
            ct
        );
        foreach (var name in names)
            await volumeCopies.WaitForStopRequestsAsync(name, ct);
    }

    private async Task InstallAsync(NodeOperationAttempt attempt, RestoreInput input, CancellationToken ct)
    {
        var backup = attempt.State.FindBackup(input.Backup)
            ?? throw new NodeOperationException($"Backup {input.Backup} has expired, or was removed.");
        if (FindObstacle(attempt.State) is { } other)
            await attempt.LogAsync($"Waiting for operation {other.Id} ({other.Type} of {other.Subject}).", ct);
        await attempt.WaitUntilAsync(state => FindObstacle(state) is null, ct);

        var node = attempt.State.Find(attempt.NodeId)
            ?? throw new NodeOperationException("Its node was removed from the cluster.");
        var notes = await gateway.CallAsync(
            attempt,
            attempt.State.GetRepository(backup),
            node.Id,
            isWritable: false,
            access => new NodeCommand.RestoreVolumes(
                access,
                [.. input.Volumes.Select(name => GetSpec(attempt.State, backup, name, node))],
                input.Snapshots,
                input.Path
            ),
            ct
        );
        await attempt.SaveAsync(operation => operation with { Restore = input with { IsInstalled = true } }, ct);
        foreach (var note in notes)
            await attempt.LogAsync(note, ct);

        NodeOperation? FindObstacle(Snapshot state) =>
            state
                .FindRepositoryUsers(backup.Stack)
                .FirstOrDefault(user =>
                    user.Subject == backup.GetPlanId().ToSubject() || user.Type == NodeOperationType.SnapshotStack
                );
    }

    // A node mounts a volume without a name in the file only for the stack in its label, which may not exist now.
    private static VolumeSpec GetSpec(Snapshot state, VolumeBackup backup, string name, Node node)
    {
        var spec = VolumeLocator.GetSpecToRestore(state, name, node);
        var ending = backup
            .Snapshots.Where(snapshot => snapshot.Volume.StartsWith($"{backup.Service}.", StringComparison.Ordinal))
            .Select(snapshot => snapshot.Volume[backup.Stack.Length..])
            .FirstOrDefault(rest => name.EndsWith(rest, StringComparison.Ordinal));
        return ending is null ? spec : spec with { Stack = spec.Stack ?? name[..^ending.Length] };
    }
}
