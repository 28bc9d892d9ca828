using System.Collections.Concurrent;
using Gantry.Worker.Docker;

namespace Gantry.Worker.Volumes;

/// <summary>Lets one backup, restore or move at a time work on each volume of this node.</summary>
internal sealed class VolumeTransferLock
{
    private readonly ConcurrentDictionary<string, bool> _busy = new();

    /// <returns>Why the work failed or did not start, for display; null if it succeeded.</returns>
    public async Task<string?> TryRunAsync(string volume, Func<Task> work)
    {
        try
        {
            return await RunIfIdleAsync(volume, work)
                ? null
                : $"Another backup, restore or move of volume {volume} is running on this node. Wait until it has finished, then retry.";
        }
        catch (Exception ex)
            when (ex is EngineException or InvalidDataException or UnauthorizedAccessException or IOException)
        {
            return ex.Message;
        }
    }

    /// <returns>False if the volume is busy: the work did not run.</returns>
    public async Task<bool> RunIfIdleAsync(string volume, Func<Task> work)
    {
        if (!_busy.TryAdd(volume, true))
            return false;
        try
        {
            await work();
            return true;
        }
        finally
        {
            _busy.TryRemove(volume, out _);
        }
    }
}
