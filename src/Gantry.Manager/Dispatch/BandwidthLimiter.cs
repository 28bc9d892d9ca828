using Gantry.Host.Streams;

namespace Gantry.Manager.Dispatch;

/// <summary>Paces the reads and writes of any number of streams, so that together they stay below a rate.</summary>
/// <param name="mbits">Returns the rate in Mbit/s, or zero for no limit. Called for every block.</param>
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

    /// <returns>A stream whose disposal leaves <paramref name="source"/> open.</returns>
    public Stream Throttle(Stream source) => new LimitedStream(this, source);

    private async ValueTask<int> ReadAsync(Stream source, Memory<byte> buffer, CancellationToken ct)
    {
        if (mbits() is not (> 0 and var rate))
            return await source.ReadAsync(buffer, ct);
        var count = await source.ReadAsync(buffer[..Math.Min(buffer.Length, BlockBytes)], ct);
        await PauseAsync(count, rate, ct);
        return count;
    }

    private async ValueTask WriteAsync(Stream target, ReadOnlyMemory<byte> buffer, CancellationToken ct)
    {
        for (; buffer.Length > 0 && mbits() is > 0 and var rate; buffer = buffer[Math.Min(buffer.Length, BlockBytes)..])
        {
            var block = buffer[..Math.Min(buffer.Length, BlockBytes)];
            await target.WriteAsync(block, ct);
            await PauseAsync(block.Length, rate, ct);
        }

        if (buffer.Length > 0)
            await target.WriteAsync(buffer, ct);
    }

    private Task PauseAsync(int count, int rate, CancellationToken ct)
    {
        TimeSpan wait;
        lock (_lock)
        {
            var now = time.GetElapsedTime(_start);
            _busyUntil =
                (_busyUntil > now - Burst ? _busyUntil : now - Burst) + TimeSpan.FromMicroseconds(8.0 * count / rate);
            wait = _busyUntil - now;
        }

        return wait > TimeSpan.Zero ? Task.Delay(wait, time, ct) : Task.CompletedTask;
    }

    private sealed class LimitedStream(BandwidthLimiter limiter, Stream source) : UnseekableStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            limiter.ReadAsync(source, buffer, cancellationToken);

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        ) => limiter.WriteAsync(source, buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => source.FlushAsync(cancellationToken);
    }
}
