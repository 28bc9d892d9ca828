using Gantry.Model.Ids;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Removes containers whose task is unknown. Runs in the background, because a process may use its whole grace period
/// to stop. Used by one loop only.
/// </summary>
internal sealed partial class OrphanContainerRemover(IEngine engine, ContainerLogSaver logSaver, ILogger log)
{
    /// <summary>The engine's default grace period for containers without one.</summary>
    private static readonly TimeSpan EngineGrace = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Task> _removals = [];

    /// <summary>Whether the last call of <see cref="Remove"/> has left any that runs, or may have failed.</summary>
    public bool HasRemovals => _removals.Count > 0;

    /// <summary>Idempotent: containers that are already being removed are skipped.</summary>
    public void Remove(IEnumerable<KeyValuePair<TaskId, ObservedTaskContainer>> orphans, CancellationToken ct)
    {
        foreach (var (container, removal) in _removals)
        {
            if (removal.IsCompleted)
                _removals.Remove(container);
        }

        foreach (var (task, container) in orphans.Where(o => !_removals.ContainsKey(o.Value.Id)))
        {
            LogOrphan(task, container.Id);
            _removals[container.Id] = RemoveAsync(container.Id, ct);
        }
    }

    public Task WaitForRemovalsAsync() => Task.WhenAll(_removals.Values);

    /// <summary>Stops a container whose task is unknown, with the grace period that it was created with.</summary>
    public static async Task StopAsync(IEngine engine, string container, CancellationToken ct)
    {
        var created = await engine.Containers.InspectAsync(container, ct);
        var grace = created.Config.StopTimeout is { } seconds ? TimeSpan.FromSeconds(seconds) : EngineGrace;
        await engine.Containers.StopAsync(container, grace, ct);
    }

    private async Task RemoveAsync(string container, CancellationToken ct)
    {
        try
        {
            await StopAsync(engine, container, ct);
            await logSaver.SaveAsync(container, null, ct);
            await engine.Containers.RemoveAsync(container, force: true, volumes: true, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The next process finds the container again.
        }
        catch (EngineException ex)
        {
            // Already removed, or found again by the next comparison.
            LogOrphanStays(container, ex.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Removing container {ContainerId}, because its task {TaskId} no longer exists")]
    private partial void LogOrphan(TaskId taskId, string containerId);

    [LoggerMessage(LogLevel.Warning, "Could not remove container {ContainerId} of a deleted task: {Reason}")]
    private partial void LogOrphanStays(string containerId, string reason);
}
