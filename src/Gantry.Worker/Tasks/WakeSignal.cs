using System.Threading.Channels;

namespace Gantry.Worker.Tasks;

/// <summary>Wakes one waiting loop. Several signals before it wakes count as one.</summary>
internal sealed class WakeSignal
{
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite }
    );

    public void Signal() => _wake.Writer.TryWrite(true);

    public async Task ConsumeAsync(CancellationToken ct) => await _wake.Reader.ReadAsync(ct);

    /// <summary>Waits for a signal and consumes it, but not longer than <paramref name="max"/>.</summary>
    public async Task ConsumeAsync(TimeSpan max, TimeProvider time, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(max, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await _wake.Reader.ReadAsync(linkedCts.Token);
        }
        catch (OperationCanceledException)
        {
            // The caller checks the reason.
        }
    }
}
