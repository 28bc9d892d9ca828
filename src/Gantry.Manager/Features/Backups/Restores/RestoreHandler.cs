using Gantry.Manager.Features.Backups.Repositories;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Backups.Restores;

/// <summary>The operation that restores volumes from one backup, and makes them the current data.</summary>
internal sealed class RestoreHandler(RepositoryGateway gateway, VolumeCopyInspector volumeCopies)
    : INodeOperationHandler
{
    /// <summary>The key in <see cref="NodeOperation.Values"/> of the volumes that an operation replaces, separated by spaces.</summary>
    public const string VolumesKey = "volumes";

    private const string BackupKey = "backup";
    private const string SnapshotsKey = "snapshots";
    private const string PathKey = "path";
    private const string InstalledKey = "installed";

    private static readonly TimeSpan Timeout = TimeSpan.FromDays(7);

    public static void Enqueue(NodeOperationBatch batch, BackupSelection selection, NodeId node, string? path)
    {
        var values = new Dictionary<string, string>
        {
            [BackupQueries.RepositoryKey] = selection.Backup.Stack,
            [BackupKey] = selection.Backup.Id,
            [SnapshotsKey] = string.Join(' ', selection.Snapshots.Select(snapshot => snapshot.Id)),
            [VolumesKey] = string.Join(' ', selection.Targets),
        };
        if (path is not null)
            values[PathKey] = path;
        batch.Add(NodeOperationType.RestoreVolumes, $"restore/{selection.Targets[0]}", node, Timeout, o =>
            o with
            {
                Values = values,
            }
        );
    }

    /// <summary>Whether a restore or a failover of the volume is under way.</summary>
    public static bool IsRestoring(Snapshot state, string volume) =>
        state
            .GetAll<NodeOperation>()
            .Any(o =>
                o is { IsActive: true, CopiesData: true }
                && o.Values.GetValueOrDefault(VolumesKey, "").Split(' ').Contains(volume)
            );

    /// <returns>Why a restore or a failover of the volume must wait; null if it can start.</returns>
    public static string? FindConflict(Snapshot state, string volume) =>
        state.FindVolume(volume)?.Move is { IsActive: true } || IsRestoring(state, volume)
            ? $"Volume {volume} is being moved or restored. Wait for that: gantry operation ls"
            : null;

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.RestoreVolumes;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var (values, node) = (attempt.Operation.Values, attempt.NodeId);
        var names = values[VolumesKey].Split(' ');

        // The services may have written to the restored data since an earlier attempt.
        try
        {
            if (!values.ContainsKey(InstalledKey))
                await InstallAsync(attempt, names, ct);
        }
        catch (NodeOperationException ex) when (!ex.IsTransient && !values.ContainsKey(PathKey))
        {
            // If the repository is damaged, new backups may be too. Its check makes that a condition.
            if (attempt.State.FindBackup(values[BackupKey]) is { Repository: var repository })
                await attempt.UpdateAsync(
                    change => change.Tx.RequestRun(BackupStatus.MaintenancePrefix + repository),
                    ct
                );
            throw;
        }

        foreach (var name in names)
            await volumeCopies.WaitForRestoreAsync(name, node, ct);
        await attempt.UpdateAsync(
            change =>
            {
                var state = change.Tx.State;
                var origin = state.FindBackup(values[BackupKey]) is { IsPerNode: true } backup
                    ? state.FindNode(backup.Node)
                    : null;
                foreach (
                    var name in names.Where(name =>
                        state.FindVolume(name) is { Homes: [_, ..] } v && v.FindHome(node) is null
                    )
                )
                {
                    if (VolumeHomeOperations.Use(change, name, state.Find(node)!, origin) is { } problem)
                        throw new NodeOperationException(problem) { IsTransient = true };
                }

                var restored = values.TryGetValue(PathKey, out var path)
                    ? $"/{path} in {names[0]}"
                    : string.Join(", ", names);
                change.RecordEvent(
                    EventType.VolumeRestored,
                    $"{change.Actor} restored {restored} on node {state.GetNodeName(node)} from backup {values[BackupKey]}.",
                    values[BackupQueries.RepositoryKey]
                );
            },
            ct
        );
        foreach (var name in names)
            await volumeCopies.WaitForStopRequestsAsync(name, ct);
    }

    private async Task InstallAsync(NodeOperationAttempt attempt, string[] names, CancellationToken ct)
    {
        var values = attempt.Operation.Values;
        var backup = attempt.State.FindBackup(values[BackupKey])
            ?? throw new NodeOperationException($"Backup {values[BackupKey]} has expired, or was removed.");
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
                [.. names.Select(name => VolumeLocator.GetSpecToRestore(attempt.State, name, node))],
                values[SnapshotsKey].Split(' '),
                values.GetValueOrDefault(PathKey)
            ),
            ct
        );
        await attempt.SetValueAsync(InstalledKey, "", ct);
        foreach (var note in notes)
            await attempt.LogAsync(note, ct);

        NodeOperation? FindObstacle(Snapshot state) =>
            state.FindRepositoryUsers(backup.Stack).FirstOrDefault(user => user.Subject == $"backup/{backup.Service}");
    }
}
