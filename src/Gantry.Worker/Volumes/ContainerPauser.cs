using System.Collections.Concurrent;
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

    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(100);

    private readonly VolumeTransferLock _pauses = new();
    private readonly ConcurrentDictionary<string, bool> _pausedContainers = new();
    private volatile bool _isClean;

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

    /// <summary>Runs the work during a pause. It waits for other pauses of the same volumes.</summary>
    /// <param name="limit">Null runs the work without a pause.</param>
    /// <param name="work">The pause ends at the limit even if the work ignores its token.</param>
    /// <exception cref="InvalidDataException">The work took longer than the limit, or a container did not stay paused.</exception>
    public async Task RunAsync(
        IReadOnlyList<string> names,
        TimeSpan? limit,
        Func<VolumePause, Task> work,
        CancellationToken ct
    )
    {
        if (limit is null)
        {
            await work(new VolumePause(() => Task.CompletedTask, ct));
            return;
        }

        while (!await _pauses.RunIfIdleAsync(names, () => PauseAsync(names, limit.Value, work, ct)))
            await Task.Delay(WaitInterval, time, ct);
    }

    /// <summary>Creates an exec. If one of these pauses is in the way, it waits for its end.</summary>
    /// <inheritdoc cref="IEngineExecApi.CreateAsync"/>
    public async Task<string> CreateExecAsync(string container, CreateExecRequest request, CancellationToken ct)
    {
        while (true)
        {
            var wasPaused = _pausedContainers.ContainsKey(container);
            try
            {
                return await engine.Execs.CreateAsync(container, request, ct);
            }
            catch (EngineException ex) when (ex.IsConflict && (wasPaused || _pausedContainers.ContainsKey(container)))
            {
                await Task.Delay(WaitInterval, time, ct);
            }
        }
    }

    /// <summary>Whether a container that uses one of the volumes runs, and is not paused.</summary>
    public async Task<bool> HasWritersAsync(IReadOnlyList<string> names, CancellationToken ct) =>
        (await ListUsersAsync(names, ct)).Exists(IsWriter);

    /// <summary>Ends the pauses that a killed worker or a failed engine has left.</summary>
    /// <exception cref="EngineException">The engine has failed; retry later.</exception>
    public async Task RecoverAsync(CancellationToken ct)
    {
        if (_isClean)
            return;
        var files = Directory.Exists(folder) ? new DirectoryInfo(folder).GetFiles() : [];
        foreach (var volume in files.Select(file => Uri.UnescapeDataString(file.Name)))
            await _pauses.RunIfIdleAsync(volume, () => EndPauseAsync(volume, ct));
        _isClean = !Directory.Exists(folder) || Directory.GetFiles(folder) is [];
    }

    private static bool IsWriter(ContainerSummary user) => user.State != "paused";

    private async Task PauseAsync(
        IReadOnlyList<string> names,
        TimeSpan limit,
        Func<VolumePause, Task> work,
        CancellationToken ct
    )
    {
        await EndPauseAsync(names[0], ct);
        var running = (await ListUsersAsync(names, ct)).FindAll(IsWriter).ConvertAll(container => container.Id);
        Directory.CreateDirectory(folder);
        await File.WriteAllLinesAsync(GetPath(names[0]), running, ct);
        using var watchdog = running.Count == 0 ? null : startWatchdog(running, limit + WatchdogDelay);
        using var limitCts = new CancellationTokenSource(running.Count == 0 ? Timeout.InfiniteTimeSpan : limit, time);
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct, limitCts.Token);
        var working = Task.CompletedTask;
        running.ForEach(container => _pausedContainers[container] = true);
        try
        {
            // The engine might carry out a cancelled request after the containers were resumed.
            foreach (var container in running)
                await engine.Containers.PauseAsync(container, CancellationToken.None);
            working = WorkAsync(stopCts.Token);
            await working.WaitAsync(stopCts.Token);
        }
        catch (OperationCanceledException ex) when (limitCts.IsCancellationRequested)
        {
            throw new InvalidDataException(
                $"The pause reached its limit of {limit.TotalSeconds:0} s, so the containers were resumed. Allow a longer one with max_pause in the compose file, or with --max-pause.",
                ex
            );
        }
        finally
        {
            var resuming = EndPauseAsync(names[0], CancellationToken.None);
            await Task.WhenAll(working, resuming).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            running.ForEach(container => _pausedContainers.TryRemove(container, out _));
            if (!resuming.IsCompletedSuccessfully)
                _isClean = false;
            await resuming;
        }

        async Task WorkAsync(CancellationToken ended)
        {
            var users = await ListUsersAsync(names, ended);
            var pause = new VolumePause(() => ThrowIfWritableAsync(names, users, ended), ended);
            await work(pause);
            await pause.ThrowIfBrokenAsync();
        }
    }

    // A user, a signal or the watchdog can resume a container, a stop thaws it, and a new one can start.
    private async Task ThrowIfWritableAsync(
        IReadOnlyList<string> names,
        List<ContainerSummary> before,
        CancellationToken ended
    )
    {
        var now = await ListUsersAsync(names, ended);
        var running = now.Concat(before).FirstOrDefault(IsWriter);
        var stopped = before.ExceptBy(now.Select(user => user.Id), user => user.Id).FirstOrDefault();
        if ((running ?? stopped) is { } writer)
            throw new InvalidDataException(
                $"Container {writer.Name} did not stay paused, so the files may not be consistent. Repeat the backup."
            );
        ended.ThrowIfCancellationRequested();
    }

    private async Task<List<ContainerSummary>> ListUsersAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        var users = await Task.WhenAll(names.Select(name => volumes.ListRunningUsersAsync(name, ct)));
        return [.. users.SelectMany(list => list).DistinctBy(user => user.Id)];
    }

    private async Task EndPauseAsync(string volume, CancellationToken ct)
    {
        if (!File.Exists(GetPath(volume)))
            return;
        await ResumeAsync(engine, await File.ReadAllLinesAsync(GetPath(volume), ct), ct);
        File.Delete(GetPath(volume));
    }

    private string GetPath(string volume) => Path.Combine(folder, Uri.EscapeDataString(volume));
}

/// <summary>A pause that is under way.</summary>
/// <param name="ThrowIfBrokenAsync">Checks that nothing has written to the volumes so far. It also runs at the end.</param>
/// <param name="Ended">Cancelled at the limit.</param>
internal sealed record VolumePause(Func<Task> ThrowIfBrokenAsync, CancellationToken Ended);
