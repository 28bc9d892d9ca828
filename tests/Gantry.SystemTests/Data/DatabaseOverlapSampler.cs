using Gantry.SystemTests.Labs;

namespace Gantry.SystemTests.Data;

/// <summary>
/// Watches for two database containers on one machine, where they would share a data folder. Reads the kernel's
/// cgroups, so it also works while an engine is down.
/// </summary>
internal sealed class DatabaseOverlapSampler : IAsyncDisposable
{
    /// <summary>Shorter than PostgreSQL takes to start.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly PeriodicTimer _timer = new(Interval, TimeProvider.System);
    private readonly Task _sampling;
    private volatile string? _overlap;

    public DatabaseOverlapSampler(IReadOnlyList<LabMachine> machines) => _sampling = SampleAsync(machines);

    /// <summary>The first overlap that was seen; null if there was none.</summary>
    public string? Overlap => _overlap;

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _sampling;
    }

    private async Task SampleAsync(IReadOnlyList<LabMachine> machines)
    {
        while (await _timer.WaitForNextTickAsync())
        {
            foreach (var machine in machines)
            {
                if (
                    machine.Engine.Running().Where(ShopCluster.IsDatabase).Select(c => c.Name).ToList()
                    is [_, _, ..] names
                )
                    _overlap ??= $"{string.Join(" and ", names)} on {machine.Name}";
            }
        }
    }
}
