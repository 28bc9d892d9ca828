using Gantry.Host.Processes;

namespace Gantry.Worker.Volumes;

/// <summary>Temporary copies of the volumes of one task, from one moment. See decision 0060.</summary>
internal sealed class VolumeSnapshotSet(ContainerPauser pauser, string clusterId, TimeProvider time) : IDisposable
{
    private readonly List<VolumeSnapshot> _snapshots = [];

    /// <summary>For a backup with restic: the last snapshot of each volume, whose files need not be copied.</summary>
    public IReadOnlyDictionary<string, string>? Parents { get; init; }

    /// <summary>One for each volume, in order.</summary>
    public IReadOnlyList<VolumeSnapshot> Snapshots => _snapshots;

    /// <summary>Makes the copies. The caller must hold the transfer locks of the volumes.</summary>
    /// <param name="volumes">One for each name: null if only Docker can read its files.</param>
    /// <param name="maxPause">Null pauses nothing, so the copies are not from one moment.</param>
    /// <returns>Why this node cannot hold copies of these volumes; null if they were made.</returns>
    /// <exception cref="InvalidDataException">The pause took too long, or did not hold.</exception>
    public async Task<string?> TryCreateAsync(
        IReadOnlyList<string> names,
        IReadOnlyList<VolumeFolder?> volumes,
        TimeSpan? maxPause,
        CancellationToken ct
    )
    {
        if (await TryStartAsync(names, volumes, ct) is { } obstacle)
            return obstacle;
        await pauser.RunAsync(names, maxPause, CompleteAsync, ct);
        return null;
    }

    /// <summary>The part of <see cref="TryCreateAsync"/> before the pause.</summary>
    public async Task<string?> TryStartAsync(
        IReadOnlyList<string> names,
        IReadOnlyList<VolumeFolder?> volumes,
        CancellationToken ct
    )
    {
        try
        {
            foreach (var (name, volume) in names.Zip(volumes))
                _snapshots.Add(
                    await VolumeSnapshot.StartAsync(
                        volume ?? throw new IOException($"Only Docker can read the files of volume {name}."),
                        Parents?.GetValueOrDefault(name),
                        clusterId,
                        time,
                        ct
                    )
                );

            // These have changed while the others were copied.
            foreach (var snapshot in _snapshots.SkipLast(1))
                await snapshot.CopyAheadAsync(ct);
        }
        catch (IOException ex)
        {
            Dispose();
            return ex.Message;
        }

        return null;
    }

    /// <summary>Deletes the copies.</summary>
    public void Dispose()
    {
        _snapshots.ForEach(snapshot => snapshot.Dispose());
        _snapshots.Clear();
    }

    /// <summary>The part of <see cref="TryCreateAsync"/> during the pause.</summary>
    public Task CompleteAsync(VolumePause pause)
    {
        Failpoint.Hit("backup.paused");
        return Task.WhenAll(_snapshots.Select(snapshot => snapshot.CompleteAsync(pause.Ended)));
    }
}
