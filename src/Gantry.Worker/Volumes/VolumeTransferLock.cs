using System.Collections.Concurrent;
using Gantry.Model.NodeOperations;
using Gantry.Worker.Docker;

namespace Gantry.Worker.Volumes;

/// <summary>Lets one backup, restore or move at a time work on each volume of this node.</summary>
internal sealed class VolumeTransferLock
{
    private readonly ConcurrentDictionary<string, Task> _busy = new();

    /// <summary>For a user's command, which must not fail because a scheduled backup happens to run.</summary>
    public async Task WaitUntilIdleAsync(IReadOnlyList<string> volumes, CancellationToken ct)
    {
        while (volumes.Select(volume => _busy.GetValueOrDefault(volume)).OfType<Task>().FirstOrDefault() is { } running)
            await running.WaitAsync(ct);
    }

    /// <returns>Why the work failed or did not start, for display; null if it succeeded.</returns>
    public Task<string?> TryRunAsync(string volume, Func<Task> work) => TryRunAsync([volume], work);

    /// <inheritdoc cref="TryRunAsync(string, Func{Task})"/>
    public async Task<string?> TryRunAsync(IReadOnlyList<string> volumes, Func<Task> work)
    {
        try
        {
            return await RunIfIdleAsync(volumes, work)
                ? null
                : $"Another backup, restore or move of volume {string.Join(" or ", volumes)} is running on this node. Wait until it has finished, then retry.";
        }
        catch (Exception ex)
            when (ex is EngineException or InvalidDataException or UnauthorizedAccessException or IOException)
        {
            return ex.Message;
        }
    }

    /// <exception cref="NodeOperationException">The work failed, or did not start.</exception>
    public async Task<T> RunAsync<T>(IReadOnlyList<string> volumes, Func<Task<T>> work)
    {
        T result = default!;
        return await TryRunAsync(volumes, async () => result = await work()) is { } problem
            ? throw new NodeOperationException(problem) { IsTransient = volumes.Any(_busy.ContainsKey) }
            : result;
    }

    /// <returns>False if the volume is busy: the work did not run.</returns>
    public Task<bool> RunIfIdleAsync(string volume, Func<Task> work) => RunIfIdleAsync([volume], work);

    /// <inheritdoc cref="RunIfIdleAsync(string, Func{Task})"/>
    public async Task<bool> RunIfIdleAsync(IReadOnlyList<string> volumes, Func<Task> work)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var locked = volumes.TakeWhile(volume => _busy.TryAdd(volume, ended.Task)).ToList();
        try
        {
            if (locked.Count < volumes.Count)
                return false;
            await work();
            return true;
        }
        finally
        {
            foreach (var volume in locked)
                _busy.TryRemove(volume, out _);
            ended.SetResult();
        }
    }
}
