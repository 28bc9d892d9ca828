using Gantry.Backup;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Threading;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>The operation that copies the volumes of a stack at one moment, for the backups of its batch. See decision 0072.</summary>
internal sealed class StackSnapshotHandler(
    NodeClient nodeClient,
    RepositoryProvider repositories,
    BackupCatalog catalog,
    MonotonicClock clock
) : INodeOperationHandler
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    /// <summary>Returns how long the backups wait for their snapshot.</summary>
    public static TimeSpan GetTimeout(IEnumerable<BackupPlan> plans) =>
        plans.Select(plan => plan.Timeout).DefaultIfEmpty().Max();

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.SnapshotStack;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        // The copies of an earlier attempt were deleted with its connections.
        if (attempt.Operation is not { Snapshot: null, Id: var id, RepositoryStack: var stack })
            return;
        using var session = new SnapshotSession(nodeClient);
        var snapshot = await TryTakeAsync(attempt, session, ct);
        await attempt.SaveAsync(operation => operation with { Snapshot = snapshot }, ct);
        if (snapshot.Problem is { } problem)
        {
            var message = $"The volumes of stack {stack} are saved separately, not at one moment. {problem}";
            await attempt.UpdateAsync(
                change =>
                    change.Tx.AddEvent(
                        new ClusterEvent(change.Now, BackupEventType.Separate, message) { Stack = stack }
                    ),
                ct
            );
            throw new NodeOperationException(message);
        }

        // A backup that is retried reads the volumes themselves, and needs their locks.
        await attempt.WaitUntilAsync(
            state => StackBackupRules.FindBackups(state, id).FirstOrDefault() is null or { Failures: > 0 },
            ct
        );
        await session.ReleaseAsync(ct);
    }

    private async Task<StackSnapshot> TryTakeAsync(
        NodeOperationAttempt attempt,
        SnapshotSession session,
        CancellationToken ct
    )
    {
        var (state, id) = (attempt.State, attempt.Operation.Id);
        var subjects = StackBackupRules.FindBackups(state, id).Select(backup => backup.Subject).ToList();
        var plans = BackupPlan.FindForServices(state).Where(plan => subjects.Contains(plan.Subject)).ToList();
        try
        {
            // The copies lack the files that their parents have, so those must still exist.
            await catalog.SyncAsync([attempt.Operation.RepositoryStack!], ct);
            return await TimeoutRunner.RunAsync(
                GetTimeout(plans),
                clock,
                token => TakeAsync(attempt.State, id, plans.FindAll(plan => plan.Policy!.NeedsPause()), session, token),
                ct
            );
        }
        catch (Exception ex) when (ex is NodeOperationException or BackupException or IOException or TimeoutException)
        {
            if (ex is not TimeoutException)
                await session.ReleaseAsync(ct);
            return new StackSnapshot(clock.Wall.GetUtcNow(), [], ex.Message);
        }
    }

    private async Task<StackSnapshot> TakeAsync(
        Snapshot state,
        int id,
        List<BackupPlan> plans,
        SnapshotSession session,
        CancellationToken ct
    )
    {
        var (all, startedAt) = (new List<VolumeBackupSource>(), clock.Wall.GetUtcNow());
        foreach (var plan in plans)
        {
            var sources = VolumeBackupSource.FindAll(state, plan.Service!, plan.Policy!);
            if (sources.Find(source => source.Node is null) is { } missing)
                throw new BackupException($"The task or the node of {missing.Folder} is not ready.");
            foreach (var task in sources.Select(source => source.Task).Distinct())
                await VolumeBackupHandler.RunCommandAsync(nodeClient, plan.Policy!, task, ct);
            all.AddRange(sources);
        }

        var volumes = StackBackupRules.ToVolumes(all);
        var maxPause = plans.Select(plan => plan.Policy!.MaxPause ?? MaxPause).Append(MaxPause).Min();
        var commands =
            from names in volumes.GroupBy(volume => volume.Node, volume => volume.Name)
            select (
                names.Key,
                new NodeCommand.HoldSnapshot(id, [.. names], FindParents(state, plans[0].Stack!, names), maxPause)
            );
        await session.PrepareAsync(commands, ct);
        await session.TakeAsync(ct);
        return new StackSnapshot(startedAt, volumes);
    }

    private Dictionary<string, string> FindParents(Snapshot state, string stack, IGrouping<NodeId, string> volumes)
    {
        var place = (repositories.GetCurrentName(state, stack), state.GetNodeName(volumes.Key));
        return state
            .GetAll<VolumeBackup>()
            .Where(backup => (backup.Repository, backup.Node) == place)
            .OrderByDescending(backup => backup.CreatedAt)
            .ThenByDescending(backup => backup.Service, StringComparer.Ordinal)
            .SelectMany(backup => backup.Snapshots)
            .IntersectBy(volumes, snapshot => snapshot.Volume)
            .ToDictionary(snapshot => snapshot.Volume, snapshot => snapshot.Id);
    }
}
