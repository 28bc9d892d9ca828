using Gantry.Model.Threading;
using Gantry.Worker.Docker;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Session;

/// <summary>Removes the volumes that the manager names in the assignments, and retries while they are in use.</summary>
internal sealed partial class AssignedVolumeRemover(
    NodeVolumeProvisioner volumes,
    TimeProvider time,
    ILogger<AssignedVolumeRemover> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ChangeSignal _assigned = new();
    private IReadOnlyList<string> _names = [];

    /// <param name="names">Null if they are unchanged.</param>
    public void Assign(IReadOnlyList<string>? names)
    {
        _names = names ?? _names;
        _assigned.Raise();
    }

    /// <summary>Waits until there are volumes to remove, and tries each once.</summary>
    /// <returns>Those that are gone.</returns>
    public async Task<List<string>> RemoveNextAsync(CancellationToken ct)
    {
        for (var assigned = _assigned.Next; _names.Count == 0; assigned = _assigned.Next)
            await assigned.WaitAsync(ct);
        await Task.Delay(Interval, time, ct);
        var removed = new List<string>();
        foreach (var volume in _names)
        {
            if (await TryRemoveAsync(volume, ct))
                removed.Add(volume);
        }

        return removed;
    }

    private async Task<bool> TryRemoveAsync(string volume, CancellationToken ct)
    {
        try
        {
            return await volumes.RemoveAsync(volume, ct);
        }
        catch (EngineException ex)
        {
            LogNotRemoved(volume, ex.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Could not remove volume {Volume}, retrying: {Reason}")]
    private partial void LogNotRemoved(string volume, string reason);
}
