using Gantry.Model.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Paces the reads of any number of streams, so that together they stay below a rate.</summary>
/// <param name="mbits">Returns the rate in Mbit/s, or zero for no limit. Called for every read.</param>
internal sealed class BandwidthLimiter(Func<int> mbits, TimeProvider time)
{
    /// <summary>
    /// At 1 Mbit/s, each of fifty streams still gets a block every 7 s: receivers give up after 30 s of silence.
    /// </summary>
    private const int BlockBytes = 16 << 10;

    /// <summary>Timers are late by milliseconds; the next reads make up for that much.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan _busyUntil;

    /// <returns>A stream for reading; disposing it leaves <paramref name="source"/> open.</returns>
    public Stream Throttle(Stream source) => new LimitedStream(this, source);

    private async ValueTask<int> ReadAsync(Stream source, Memory<byte> buffer, CancellationToken ct)
    {
        if (mbits() is not (> 0 and var rate))
            return await source.ReadAsync(buffer, ct);
        var count = await source.ReadAsync(buffer[..Math.Min(buffer.Length, BlockBytes)], ct);
        TimeSpan wait;
        lock (_lock)
        {
            var now = time.GetElapsedTime(_start);
            _busyUntil =
                (_busyUntil > now - Burst ? _busyUntil : now - Burst) + TimeSpan.FromMicroseconds(8.0 * count / rate);
            wait = _busyUntil - now;
        }

        if (wait > TimeSpan.Zero)
            await Task.Delay(wait, time, ct);
        return count;
    }

    private sealed class LimitedStream(BandwidthLimiter limiter, Stream source) : UnseekableStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            limiter.ReadAsync(source, buffer, cancellationToken);
    }
}
