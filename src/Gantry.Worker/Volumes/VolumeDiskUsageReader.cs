using Gantry.Model.Volumes;
using Gantry.Worker.Docker;

namespace Gantry.Worker.Volumes;

/// <summary>
/// Counts the containers of this node's volumes, and measures them at most once a minute: the engine reads all their
/// files for it.
/// </summary>
internal sealed class VolumeDiskUsageReader(IEngine engine, TimeProvider time)
{
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task<Dictionary<string, long>>? _measuring;
    private DateTimeOffset _since;

    /// <param name="isMeasured">Whether to measure the size of each volume.</param>
    /// <exception cref="EngineException">The engine does not answer.</exception>
    public async Task<IReadOnlyList<VolumeDiskUsage>> ReadAsync(bool isMeasured, CancellationToken ct)
    {
        var sizes = isMeasured ? await GetSizesAsync(ct) : [];
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        var uses = containers
            .SelectMany(c => c.Mounts.Select(m => m.Name).Distinct())
            .CountBy(name => name ?? "")
            .ToDictionary();
        return
        [
            .. (await engine.Volumes.ListAsync(EngineObjectFilter.None, ct)).Select(v => new VolumeDiskUsage(
                v.Name,
                sizes.GetValueOrDefault(v.Name, -1),
                uses.GetValueOrDefault(v.Name)
            )),
        ];
    }

    private Task<Dictionary<string, long>> GetSizesAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            var now = time.GetUtcNow();
            if (_measuring is null || _measuring.IsFaulted || (_measuring.IsCompleted && now - _since > CacheLifetime))
                (_measuring, _since) = (MeasureAsync(), now);
            return _measuring.WaitAsync(ct);
        }
    }

    // Several callers share the measurement, so none of them may cancel it. The engine timeout still applies.
    private async Task<Dictionary<string, long>> MeasureAsync() =>
        (await engine.Volumes.MeasureAsync(CancellationToken.None)).ToDictionary(
            v => v.Name,
            v => v.UsageData?.Size ?? -1
        );
}
