using System.Threading.Channels;

namespace Gantry.Worker.Tasks;

/// <summary>Wakes one waiting loop. Several signals before it wakes count as one.</summary>
internal sealed class WakeSignal
{
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite });

    public void Signal() => _wake.Writer.TryWrite(true);

    public async Task ConsumeAsync(CancellationToken ct) => await _wake.Reader.ReadAsync(ct);

    /// <summary>Waits for a signal and consumes it, but not longer than <paramref name="most"/>.</summary>
    public async Task ConsumeAsync(TimeSpan most, TimeProvider time, CancellationToken ct)
    {
        await WaitAsync(most, time, ct);
        _wake.Reader.TryRead(out _);
    }

    /// <summary>Waits for a signal, without consuming it, until the timeout or the end of the process.</summary>
    public async Task WaitAsync(TimeSpan most, TimeProvider time, CancellationToken ct)
    {
        using var due = new CancellationTokenSource(most, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, due.Token);
        try
        {
            await _wake.Reader.WaitToReadAsync(either.Token);
        }
        catch (OperationCanceledException)
        {
            // The caller checks the reason.
        }
    }
}
