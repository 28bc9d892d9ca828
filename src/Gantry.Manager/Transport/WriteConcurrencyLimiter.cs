using System.Threading.RateLimiting;

namespace Gantry.Manager.Transport;

/// <summary>
/// Admits changes in order of arrival. They run concurrently, except for exclusive changes, which run alone.
/// </summary>
internal sealed class WriteConcurrencyLimiter : IDisposable
{
    // More than clients ever send at once: it only delays changes while an exclusive one waits or runs.
    private const int MaxConcurrentWrites = 100_000;

    private readonly ConcurrencyLimiter _limiter = new(
        new ConcurrencyLimiterOptions
        {
            PermitLimit = MaxConcurrentWrites,
            QueueLimit = int.MaxValue,
            QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
        }
    );

    /// <returns>A handle to dispose when the change is done.</returns>
    public ValueTask<RateLimitLease> BeginAsync(bool isExclusive, CancellationToken ct) =>
        _limiter.AcquireAsync(isExclusive ? MaxConcurrentWrites : 1, ct);

    public void Dispose() => _limiter.Dispose();
}
