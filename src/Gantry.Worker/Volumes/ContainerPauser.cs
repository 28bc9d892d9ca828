using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Pauses the containers that use some volumes, for a limited time. See decision 0060.</summary>
/// <param name="folder">Has a file with the container IDs of each pause, so that the next worker can end it.</param>
/// <param name="startWatchdog">
/// Starts a process that resumes the containers after the given time, or when this process dies. Disposing the result stops it.
/// </param>
internal sealed class ContainerPauser(
    IEngine engine,
    NodeVolumeProvisioner volumes,
    string folder,
    Func<IReadOnlyList<string>, TimeSpan, IDisposable?> startWatchdog,
    TimeProvider time
)
{
    /// <summary>The watchdog acts only if this process has missed the limit.</summary>
    private static readonly TimeSpan WatchdogDelay = TimeSpan.FromSeconds(5);

    public static bool IsWriter(ContainerSummary user) => user.State != "paused";

    /// <summary>Resumes those of the containers that exist and are paused.</summary>
    /// <exception cref="EngineException">The engine has failed.</exception>
    public static async Task ResumeAsync(IEngine engine, IEnumerable<string> containers, CancellationToken ct)
    {
        foreach (var container in containers)
        {
            try
            {
                if ((await engine.Containers.InspectAsync(container, ct)).State.Paused)
                    await engine.Containers.ResumeAsync(container, ct);
            }
            catch (EngineException ex) when (ex.IsNotFound)
            {
                // Removed meanwhile.
            }
        }
    }

    /// <summary>Runs the work during a pause. The caller must hold the transfer locks of the volumes.</summary>
    /// <param name="work">
    /// Must call <see cref="ThrowIfWritableAsync"/> before it trusts what it has read. The pause ends at the limit even
    /// if the work ignores its token.
    /// </param>
    /// <exception cref="InvalidDataException">The work took longer than the limit.</exception>
    public async Task RunAsync(
        IReadOnlyList<string> names,
        TimeSpan limit,
        Func<CancellationToken, Task> work,
        CancellationToken ct
    )
    {
        await EndPauseAsync(names[0], ct);
        var running = (await ListUsersAsync(names, ct)).FindAll(IsWriter).ConvertAll(container => container.Id);
        Directory.CreateDirectory(folder);
        await File.WriteAllLinesAsync(GetPath(names[0]), running, ct);
        using var watchdog = startWatchdog(running, limit + WatchdogDelay);
        using var limitCts = new CancellationTokenSource(limit, time);
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct, limitCts.Token);
        var working = Task.CompletedTask;
        try
        {
            // The engine might carry out a cancelled request after the containers were resumed.
            foreach (var container in running)
                await engine.Containers.PauseAsync(container, CancellationToken.None);
            working = work(stopCts.Token);
            await working.WaitAsync(stopCts.Token);
        }
        catch (OperationCanceledException ex) when (limitCts.IsCancellationRequested)
        {
            throw new InvalidDataException(
                $"The pause reached its limit of {limit.TotalSeconds:0} s, so the containers were resumed. Allow a longer one with x-gantry.backup.max_pause or --max-pause.",
                ex
            );
        }
        finally
        {
            var resuming = EndPauseAsync(names[0], CancellationToken.None);
            await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await resuming;
        }
    }

    /// <summary>A user, a signal or the watchdog can resume a container, a stop thaws it, and a new one can start.</summary>
    /// <param name="before">The result of <see cref="ListUsersAsync"/> before the volumes were read.</param>
    /// <exception cref="InvalidDataException">A container may have written to one of the volumes since.</exception>
    public async Task ThrowIfWritableAsync(
        IReadOnlyList<string> names,
        List<ContainerSummary> before,
        CancellationToken ct
    )
    {
        var now = await ListUsersAsync(names, ct);
        if (
            (
                now.Concat(before).FirstOrDefault(IsWriter)
                ?? before.ExceptBy(now.Select(user => user.Id), user => user.Id).FirstOrDefault()
            ) is
            { } writer
        )
            throw new InvalidDataException(
                $"Container {writer.Name} did not stay paused, so the files may not be consistent. Repeat the backup."
            );
    }

    /// <summary>Lists the running and paused containers that use one of the volumes.</summary>
    public async Task<List<ContainerSummary>> ListUsersAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        var users = await Task.WhenAll(names.Select(name => volumes.ListRunningUsersAsync(name, ct)));
        return [.. users.SelectMany(list => list).DistinctBy(user => user.Id)];
    }

    /// <summary>Ends the pauses that a killed worker or a failed engine has left.</summary>
    /// <exception cref="EngineException">The engine has failed; retry later.</exception>
    public async Task RecoverAsync(CancellationToken ct)
    {
        foreach (var file in Directory.Exists(folder) ? new DirectoryInfo(folder).GetFiles() : [])
            await volumes.Transfers.RunIfIdleAsync(file.Name, () => EndPauseAsync(file.Name, ct));
    }

    private async Task EndPauseAsync(string volume, CancellationToken ct)
    {
        if (!File.Exists(GetPath(volume)))
            return;
        await ResumeAsync(engine, await File.ReadAllLinesAsync(GetPath(volume), ct), ct);
        File.Delete(GetPath(volume));
    }

    private string GetPath(string volume) => Path.Combine(folder, volume);
}
