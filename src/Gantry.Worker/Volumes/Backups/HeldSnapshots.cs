using System.Collections.Concurrent;
using Gantry.Model.NodeOperations;
using Gantry.Wire;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Runs <see cref="NodeCommand.HoldSnapshot"/>: this node's part in the snapshot of a stack. See decision 0072.</summary>
internal sealed class HeldSnapshots(INodeStorage storage, string workFolder, TimeProvider time)
{
    private readonly ConcurrentDictionary<int, Held> _held = new();

    public async Task HoldAsync(NodeCommand.HoldSnapshot command, Stream stream, CancellationToken ct)
    {
        var problem = await storage.Volumes.Transfers.TryRunAsync(command.Names, () =>
            RunStepsAsync(command, stream, ct)
        );
        do await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
        while (await stream.ReadAsync(new byte[1], ct) > 0);
    }

    /// <param name="read">Gets the volume's copy, and the parent whose unchanged files it lacks.</param>
    /// <exception cref="NodeOperationException">The copy was not held for the whole time.</exception>
    public async Task ReadAsync(int id, string volume, Func<VolumeSnapshot, string?, Task> read)
    {
        var held = _held.GetValueOrDefault(id);
        if (held is not null)
            await read(held.Copies[volume], held.Parents.GetValueOrDefault(volume));

        // restic does not report the files that are deleted while it runs.
        if (held is null || _held.GetValueOrDefault(id) != held)
            throw new NodeOperationException($"It no longer has the snapshot of volume {volume}.")
            {
                IsTransient = true,
            };
    }

    /// <returns>Whether the manager wants the next step.</returns>
    private static async Task<bool> EndStepAsync(Stream stream, CancellationToken ct)
    {
        await stream.WriteMessageAsync(new VolumeOperationResult(), ct);
        var next = new byte[1];
        await stream.ReadExactlyAsync(next, ct);
        return next[0] == NodeCommand.HoldSnapshot.Continue;
    }

    private async Task RunStepsAsync(NodeCommand.HoldSnapshot command, Stream stream, CancellationToken ct)
    {
        var found = await new BackupFolderFinder(storage, workFolder).FindAsync(command.Names, ct);
        using var copies = new VolumeSnapshotSet(storage.VolumeContents.Pauser, storage.ClusterId, time)
        {
            Parents = command.Parents,
        };
        if (await copies.TryStartAsync(command.Names, found, ct) is { } obstacle)
            throw new IOException(obstacle);
        if (!await EndStepAsync(stream, ct))
            return;

        // The volumes have changed while the slowest node was copying.
        await Task.WhenAll(copies.Snapshots.Select(copy => copy.CopyAheadAsync(ct)));
        if (!await EndStepAsync(stream, ct) || !await PauseAsync(command, copies, stream, ct))
            return;
        _held[command.Id] = new(command.Names.Zip(copies.Snapshots).ToDictionary(), command.Parents);
        try
        {
            await EndStepAsync(stream, ct);
        }
        finally
        {
            _held.TryRemove(command.Id, out _);
        }
    }

    /// <returns>Whether all other nodes were paused too.</returns>
    private async Task<bool> PauseAsync(
        NodeCommand.HoldSnapshot command,
        VolumeSnapshotSet copies,
        Stream stream,
        CancellationToken ct
    )
    {
        var areAllPaused = false;
        try
        {
            await storage.VolumeContents.Pauser.RunAsync(
                command.Names,
                command.MaxPause,
                pause => Task.WhenAll(WaitForOthersAsync(), copies.CompleteAsync(pause)),
                ct
            );
            return areAllPaused;
        }
        catch (InvalidDataException ex) when (ex.InnerException is OperationCanceledException)
        {
            throw new InvalidDataException(
                $"The pause would have taken more than {command.MaxPause.TotalSeconds:0.#} s.",
                ex
            );
        }

        async Task WaitForOthersAsync() => areAllPaused = await EndStepAsync(stream, ct);
    }

    private sealed record Held(Dictionary<string, VolumeSnapshot> Copies, IReadOnlyDictionary<string, string> Parents);
}
