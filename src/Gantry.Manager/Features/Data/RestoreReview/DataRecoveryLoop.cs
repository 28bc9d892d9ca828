using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Backups.Restores;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Restores the data that the stacks of a recovered cluster wait for, and then starts each. See decision 0096.</summary>
internal sealed class DataRecoveryLoop(
    StateStore store,
    RestorePlanner planner,
    NodeClient nodeClient,
    IdGenerator ids,
    MonotonicClock clock,
    ILogger<DataRecoveryLoop> log
) : SnapshotLoop(store, clock, log)
{
    /// <summary>A user may fill a host folder, which changes nothing in the store.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(5);

    protected override TimeSpan MinInterval => TimeSpan.FromMilliseconds(100);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var waiting = state.Stacks.Where(stack => stack.PendingRestore is not null).ToList();
        if (waiting is [] || state.Settings.Restore is { IsReadingStorage: true, StorageProblem: null })
            return null;

        foreach (var name in waiting.Select(stack => stack.Name))
        {
            if (IsRestoring(state, name) || DataRecoveryRules.AwaitsReport(state, name))
                continue;
            if (await FindEmptyFoldersAsync(state, name, ct) is { } folders)
                await AdvanceAsync(name, folders, ct);
        }

        return RecheckInterval;
    }

    private static bool IsRestoring(Snapshot state, string stack) =>
        state.FindRepositoryUsers(stack).Any(operation => operation.Type == NodeOperationType.RestoreVolumes);

    private static NodeOperation? FindAttempt(Snapshot state, LostData data) =>
        state
            .GetAll<NodeOperation>()
            .LastOrDefault(operation =>
                operation.QueuedAt >= state.Settings.Restore?.ConfirmedAt
                && operation.Restore?.Volumes.Contains(data.Name) is true
                && operation.Restore.Backup == data.Backup?.Id
            );

    private static void Wait(Transaction tx, string name, string? problem, string? fix)
    {
        if (tx.State.FindStack(name) is not { PendingRestore: { } pending } stack)
            return;

        // Once a user has started the stack, it is for that user to stop and start it.
        var next = new PendingRestore(pending.StartsStack && stack.IsStopped, problem, fix);
        if (next != pending)
            tx.Put(stack with { PendingRestore = next });
    }

    /// <returns>Null if a node has not answered.</returns>
    private async Task<List<LostData>?> FindEmptyFoldersAsync(Snapshot state, string stack, CancellationToken ct)
    {
        List<LostData> empty = [];
        foreach (var folder in DataRecoveryRules.ListFolders(state, stack))
        {
            try
            {
                var isNodeGone = state.Find(folder.Node) is null or { State: NodeState.Down };
                if (
                    isNodeGone
                    || await nodeClient.CallAsync(folder.Node, new NodeCommand.InspectFolders([folder.Name]), ct)
                        is [{ HasFiles: false }]
                )
                    empty.Add(folder);
            }
            catch (NodeOperationException)
            {
                return null;
            }
        }

        return empty;
    }

    private async Task AdvanceAsync(string stack, List<LostData> folders, CancellationToken ct)
    {
        try
        {
            await Store.UpdateAsync(
                tx => Advance(new ChangeContext(tx, Actor.Manager, Time.GetUtcNow(), ids), stack, folders),
                ct
            );
        }
        catch (ApiProblemException ex)
        {
            await Store.UpdateAsync(
                tx =>
                    Wait(
                        tx,
                        stack,
                        $"Its data cannot be restored. {ex.Message}",
                        $"Correct that, or restore it with other options: gantry backup restore {stack}"
                    ),
                ct
            );
        }
    }

    private void Advance(ChangeContext change, string name, List<LostData> folders)
    {
        var (tx, state) = (change.Tx, change.Tx.State);
        if (state.FindStack(name) is not { PendingRestore: not null } stack || IsRestoring(state, name))
            return;

        // The backup of a folder may have no files either.
        List<LostData> lost =
        [
            .. DataRecoveryRules.FindLostVolumes(state, name),
            .. folders.Where(folder => FindAttempt(state, folder) is not { State: NodeOperationState.Succeeded }),
        ];
        if (lost is [])
            DataRecoveryRules.Release(tx, stack);
        else if (lost.FindAll(data => data.Backup is not null && FindAttempt(state, data) is null) is [_, ..] due)
            Restore(change, name, due);
        else
            HandleRest(change, name, lost);
    }

    private void Restore(ChangeContext change, string stack, List<LostData> lost)
    {
        var selections =
            from data in lost
            group data.Name by data.Backup! into names
            let snapshots = names.Key.Snapshots.Where(snapshot => names.Contains(snapshot.Volume)).ToList()
            select new BackupSelection(names.Key, snapshots, snapshots.ConvertAll(snapshot => snapshot.Volume));
        planner.Enqueue(change, [.. selections], new RestoreBackupRequest(stack));
        Wait(change.Tx, stack, problem: null, fix: null);
    }

    /// <param name="lost">Each has no backup, or has had its restore.</param>
    private static void HandleRest(ChangeContext change, string stack, List<LostData> lost)
    {
        var (tx, state) = (change.Tx, change.Tx.State);
        var attempts = lost.Select(data => FindAttempt(state, data)).OfType<NodeOperation>().ToList();
        var failed = attempts
            .Where(operation => operation.State != NodeOperationState.Succeeded)
            .DistinctBy(operation => operation.Id)
            .ToList();
        if (failed.Count > 0)
        {
            var commands = string.Join("; ", failed.Select(operation => $"gantry operation retry {operation.Id}"));
            Wait(
                tx,
                stack,
                $"The restore of its data has failed. {failed[0].Problem}",
                $"Correct the cause, and run: {commands}"
            );
            return;
        }

        if (attempts.Count > 0)
            return;
        if (state.Settings.Restore?.StorageProblem is { } problem)
        {
            Wait(
                tx,
                stack,
                $"Its backups cannot be read. {problem}",
                "Correct the cause. They are read again each minute."
            );
            return;
        }

        var needed = lost.FindAll(data =>
            HostPaths.IsPath(data.Name) || !DataRecoveryRules.IsDisposable(state, stack, data.Name)
        );
        foreach (var name in lost.Except(needed).Select(data => data.Name).Distinct())
            VolumeHomeOperations.Reset(change, name, node: null);
        if (needed is not [var first, ..])
            return;
        var command = HostPaths.IsPath(first.Name)
            ? $"gantry stack start {stack}"
            : $"gantry volume reset {first.Name}";
        Wait(
            tx,
            stack,
            $"There is no backup of {string.Join(", ", needed.Select(data => data.Name))}.",
            $"To start without that data: {command}"
        );
    }
}
