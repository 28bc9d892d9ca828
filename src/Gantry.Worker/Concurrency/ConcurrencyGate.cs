using System.Threading.Channels;

namespace Gantry.Worker.Concurrency;

/// <summary>Limits how many callers do something at once. They get their turns in the order of their calls.</summary>
internal sealed class ConcurrencyGate(int atOnce)
{
    private readonly Channel<bool> _taken = Channel.CreateBounded<bool>(atOnce);

    /// <returns>A handle that ends the turn when disposed.</returns>
    public async Task<IDisposable> AcquireAsync(CancellationToken ct)
    {
        await _taken.Writer.WriteAsync(true, ct);
        return new Turn(_taken);
    }

    private sealed class Turn(ChannelReader<bool> taken) : IDisposable
    {
        private bool _isOver;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isOver, true))
                taken.TryRead(out _);
        }
    }
}
