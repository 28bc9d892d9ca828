using Gantry.Host.Processes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.VolumeMoves;

/// <summary>
/// One attempt of a move: copies while the tasks run, waits for them to stop, copies the rest and switches the home.
/// </summary>
internal sealed class VolumeMoveRun(
    NodeOperationAttempt attempt,
    VolumeMove move,
    NodeClient nodeClient,
    Func<Snapshot, ServiceTask, AssignedTask?> createAssignment,
    TimeProvider time
)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly List<VolumeCopyRelay> _relays = [];
    private long _copiedBytes;
    private long _totalBytes;
    private long _reportedAt;
    private VolumeMovePhase _phase;

    /// <summary>Set if the target has a standby copy: the move is then its last sync, with this time.</summary>
    private DateTimeOffset? _syncedAt;

    /// <exception cref="NodeOperationException">A node was lost, or reports a problem.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            await CopyAsync(ct);
        }
        catch (Exception) when (!ct.IsCancellationRequested)
        {
            // The tasks that were stopped must not wait for the next attempt.
            await EnterAsync(VolumeMovePhase.Copying, ct);
            throw;
        }
        finally
        {
            foreach (var relay in _relays)
                await relay.DisposeAsync();
        }
    }

    private async Task CopyAsync(CancellationToken ct)
    {
        await EnterAsync(VolumeMovePhase.Copying, ct);
        var volumes = attempt.State.FindMoving(move.Id);
        var isRepeated = move.Phase != VolumeMovePhase.Queued;
        await attempt.WaitUntilAsync(state => state.Find(move.To)?.State == NodeState.Ready, ct);
        await attempt.WaitUntilAsync(state => !IsSyncing(state, volumes), ct);
        try
        {
            await ConnectAsync(volumes, ct);
        }
        catch (NodeOperationException ex) when (isRepeated)
        {
            // A worker may still be clearing away the previous attempt.
            throw new NodeOperationException(ex.Message, ex) { IsTransient = true };
        }
        await attempt.LogAsync($"Copying {(isRepeated ? "again " : "")}while the services run.", ct);
        await PrepareImagesAsync(volumes, ct);
        await VolumeCopyRelay.CopyAheadAsync(() => CopyPassAsync(isFinal: false, ct));

        await EnterStoppingAsync(ct);
        Failpoint.Hit("move.manager-stopping");
        await attempt.WaitUntilAsync(state => !state.FindHolders(move.From, volumes).Any(), ct);

        await EnterAsync(VolumeMovePhase.Finishing, ct);
        await attempt.LogAsync("Copying the last changes, and verifying the copy.", ct);
        await CopyPassAsync(isFinal: true, ct);
        var notes = await InstallAsync(volumes, ct);
        Failpoint.Hit("move.manager-verified");
        await attempt.UpdateAsync(change => VolumeMoveTransitions.Complete(change.Tx, move.Id, notes, change.Now), ct);
        Failpoint.Hit("move.manager-switched");
    }

    private static bool IsSyncing(Snapshot state, List<Volume> volumes) =>
        volumes
            .SelectMany(volume => state.FindUses(volume.Name))
            .SelectMany(use => state.GetLatestBatch(BackupPlanId.ForStandby(use.Service.FullName).ToSubject()))
            .Any(operation => operation.State == NodeOperationState.Running);

    /// <returns>Notes for the user.</returns>
    private async Task<IReadOnlyList<string>> InstallAsync(List<Volume> volumes, CancellationToken ct)
    {
        if (_syncedAt is not { } syncedAt)
            return [.. _relays.Select(relay => relay.Warning).OfType<string>()];
        if (!await StandbyCalls.TryCommitAsync(nodeClient, move.To, volumes, syncedAt, ct))
            throw StandbyCalls.CreateDamageException(volumes);
        return await nodeClient.CallAsync(
            move.To,
            new NodeCommand.InstallStandby(StandbyCalls.GetSpecs(volumes), syncedAt),
            ct
        );
    }

    private async Task ConnectAsync(List<Volume> volumes, CancellationToken ct)
    {
        var inspection = new NodeCommand.InspectVolumes(volumes.ConvertAll(v => v.Name), IsMeasured: true);
        _totalBytes = (await nodeClient.CallAsync(move.From, inspection, ct)).Sum(v => Math.Max(0, v.Bytes));

        if (volumes.TrueForAll(volume => volume.Standby?.Node == move.To))
        {
            _relays.Add(new VolumeCopyRelay());
            _syncedAt = time.GetUtcNow();
            await StandbyCalls.KeepOtherDataAsync(
                nodeClient,
                (move.From, move.To),
                volumes,
                write => attempt.UpdateAsync(change => write(change.Tx), ct),
                _syncedAt.Value,
                ct
            );
            await StandbyCalls.ConnectAsync(
                _relays[0],
                nodeClient,
                (move.From, move.To),
                volumes,
                _syncedAt.Value,
                maxPause: null,
                ct
            );
            return;
        }

        foreach (var spec in StandbyCalls.GetSpecs(volumes))
        {
            _relays.Add(new VolumeCopyRelay());
            await _relays[^1]
                .ConnectAsync(
                    nodeClient,
                    (move.From, move.To),
                    new NodeCommand.SendVolumeCopy(spec.Name),
                    () => new NodeCommand.ReceiveVolumeCopy(spec, _totalBytes),
                    ct
                );
        }
    }

    // Otherwise the services would stay stopped while the target pulls their images, or for good if it cannot.
    private async Task PrepareImagesAsync(List<Volume> volumes, CancellationToken ct)
    {
        var state = attempt.State;
        foreach (
            var task in state
                .FindHolders(move.From, volumes)
                .Select(t => createAssignment(state, t))
                .OfType<AssignedTask>()
                .DistinctBy(t => t.Image)
        )
            await nodeClient.CallAsync(move.To, new NodeCommand.PrepareImage(task), ct);
    }

    /// <returns>The bytes that were sent.</returns>
    private async Task<long> CopyPassAsync(bool isFinal, CancellationToken ct)
    {
        var before = _copiedBytes;
        foreach (var relay in _relays)
            await relay.CopyPassAsync(isFinal, ReportProgressAsync, ct);
        return _copiedBytes - before;
    }

    private async Task ReportProgressAsync(int bytes, CancellationToken ct)
    {
        _copiedBytes += bytes;
        if (time.GetElapsedTime(_reportedAt) >= ProgressInterval)
            await EnterAsync(_phase, ct);
    }

    private async Task EnterStoppingAsync(CancellationToken ct)
    {
        while (true)
        {
            string? reason = null;
            // In one transaction, so that two moves, or a move and an update, do not each stop a member.
            await attempt.UpdateAsync(
                change =>
                {
                    reason = DisruptionBudget.FindWaitReason(change.Tx.State, move);
                    if (reason is null)
                        Save(change.Tx, VolumeMovePhase.Stopping);
                },
                ct
            );
            if (reason is null)
                break;
            await attempt.LogAsync($"The move has to wait: {reason}.", ct);
            await attempt.WaitUntilAsync(state => DisruptionBudget.FindWaitReason(state, move) != reason, ct);
        }
        await attempt.LogAsync("Stopping the services that use the data.", ct);
    }

    private async Task EnterAsync(VolumeMovePhase phase, CancellationToken ct)
    {
        await attempt.UpdateAsync(change => Save(change.Tx, phase), ct);
        (_phase, _reportedAt) = (phase, time.GetTimestamp());
    }

    private void Save(Transaction tx, VolumeMovePhase phase)
    {
        if (
            !VolumeMoveTransitions.Update(tx, move.Id, m =>
                m with
                {
                    Phase = phase,
                    CopiedBytes = _copiedBytes,
                    TotalBytes = _totalBytes,
                }
            )
        )
            throw new NodeOperationException("The move has ended.");
        var progress =
            phase == VolumeMovePhase.Copying && _totalBytes > 0
                ? new TransferProgress(_copiedBytes, _totalBytes)
                : null;
        tx.Put(tx.State.FindOperation(move.Operation)! with { Progress = progress });
    }
}
