using Gantry.Manager.NodeCalls;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Faults;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Carries out one move: copies while the tasks run, waits for them to stop, copies the rest and switches the home.
/// </summary>
internal sealed class VolumeMoveRun(StateStore store, VolumeMove move, NodeClient nodeClient, TimeProvider time)
{
    /// <summary>
    /// A pass that sends less than this is short enough for the services to be stopped during the next one.
    /// </summary>
    private const long SmallPassBytes = 32 << 20;

    /// <summary>A volume that changes faster than it is copied never has a small pass.</summary>
    private const int MaxLivePasses = 4;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly List<VolumeCopyRelay> _relays = [];
    private long _copiedBytes;
    private long _reportedAt;

    /// <summary>Returns when the move has ended in the store, whether it succeeded or failed.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            await CopyAsync(ct);
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Loop boundary: whatever went wrong, the tasks that were stopped must start again.
            await store.UpdateAsync(tx => VolumeMoveTransitions.Fail(tx, move.Id, ex.Message, time.GetUtcNow()), ct);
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
        var volumes = store.Current.FindMoving(move.Id);
        await ConnectAsync(volumes, ct);
        await PrepareImagesAsync(volumes, ct);
        for (var pass = 1; pass <= MaxLivePasses && await CopyPassAsync(isFinal: false, ct) >= SmallPassBytes; pass++)
            Failpoint.Hit("move.manager-copy");

        for (
            var seen = store.Current.Revision;
            !await store.UpdateAsync(TryEnterStopping, ct);
            seen = store.Current.Revision
        )
            await store.WaitForChangeAsync(seen, ct);
        Failpoint.Hit("move.manager-stopping");
        await store.WaitUntilAsync(state => !state.FindHolders(move.From, volumes).Any(), ct);

        await EnterAsync(VolumeMovePhase.Finishing, ct);
        await CopyPassAsync(isFinal: true, ct);
        Failpoint.Hit("move.manager-verified");
        await store.UpdateAsync(
            tx =>
                VolumeMoveTransitions.Complete(
                    tx,
                    move.Id,
                    _relays.Select(r => r.Warning).OfType<string>(),
                    time.GetUtcNow()
                ),
            ct
        );
        Failpoint.Hit("move.manager-switched");
    }

    private async Task ConnectAsync(List<Volume> volumes, CancellationToken ct)
    {
        var inspection = new NodeCommand.InspectVolumes(volumes.ConvertAll(v => v.Name), IsMeasured: true);
        var totalBytes = (await nodeClient.CallAsync(move.From, inspection, ct)).Sum(v => Math.Max(0, v.Bytes));
        await store.UpdateAsync(
            tx => VolumeMoveTransitions.Update(tx, move.Id, m => m with { TotalBytes = totalBytes }),
            ct
        );
        foreach (var volume in volumes)
        {
            var relay = new VolumeCopyRelay();
            _relays.Add(relay);
            await relay.ConnectAsync(
                () => OpenAsync(move.From, new NodeCommand.SendVolumeCopy(volume.Name), ct),
                () =>
                    OpenAsync(
                        move.To,
                        new NodeCommand.ReceiveVolumeCopy(volume.Spec with { Stack = volume.Stack }, totalBytes),
                        ct
                    ),
                ct
            );
        }
    }

    // Otherwise the services would stay stopped while the target pulls their images, or for good if it cannot.
    private async Task PrepareImagesAsync(List<Volume> volumes, CancellationToken ct)
    {
        var state = store.Current;
        foreach (
            var task in state
                .FindHolders(move.From, volumes)
                .Select(t => NodeAssignments.CreateTask(state, t))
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
        if (time.GetElapsedTime(_reportedAt) < ProgressInterval)
            return;
        await store.UpdateAsync(
            tx => VolumeMoveTransitions.Update(tx, move.Id, m => m with { CopiedBytes = _copiedBytes }),
            ct
        );
        _reportedAt = time.GetTimestamp();
    }

    // In one transaction, so that two moves, or a move and an update, do not each stop a member.
    private bool TryEnterStopping(Transaction tx) =>
        DisruptionBudget.FindWaitReason(tx.State, move) is null
        && VolumeMoveTransitions.Update(tx, move.Id, m =>
            m with
            {
                Phase = VolumeMovePhase.Stopping,
                CopiedBytes = _copiedBytes,
            }
        );

    private async Task EnterAsync(VolumeMovePhase phase, CancellationToken ct)
    {
        if (
            !await store.UpdateAsync(
                tx =>
                    VolumeMoveTransitions.Update(tx, move.Id, m =>
                        m with
                        {
                            Phase = phase,
                            CopiedBytes = _copiedBytes,
                        }
                    ),
                ct
            )
        )
            throw new OperationCanceledException();
        _reportedAt = time.GetTimestamp();
    }

    private async Task<VolumeMoveStream> OpenAsync(NodeId node, StreamCommand command, CancellationToken ct) =>
        new(await nodeClient.OpenAsync(node, command, ct), store.Current.GetNodeName(node));
}
