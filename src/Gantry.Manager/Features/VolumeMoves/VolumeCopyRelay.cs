using Gantry.Model.NodeOperations;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.VolumeMoves;

/// <summary>Passes one volume from the source of a move to its target, see <see cref="VolumeCopyPass"/>.</summary>
internal sealed class VolumeCopyRelay : IAsyncDisposable
{
    private readonly byte[] _buffer = new byte[1 << 18];
    private VolumeMoveStream? _source;
    private VolumeMoveStream? _target;

    /// <summary>The warning in the target's last result; null if there is none.</summary>
    public string? Warning { get; private set; }

    /// <exception cref="NodeOperationException">A worker cannot be reached, or refuses.</exception>
    public async Task ConnectAsync(
        Func<Task<VolumeMoveStream>> openSource,
        Func<Task<VolumeMoveStream>> openTarget,
        CancellationToken ct
    )
    {
        _source = await openSource();
        await _source.ReadResultAsync(ct);
        _target = await openTarget();
        await _target.ReadResultAsync(ct);
    }

    /// <summary>Returns when the target has the pass on its disk.</summary>
    /// <param name="progress">Called with the length of each block.</param>
    /// <exception cref="NodeOperationException">A worker was lost, or reports a problem.</exception>
    public async Task CopyPassAsync(bool isFinal, Func<int, CancellationToken, Task> progress, CancellationToken ct)
    {
        var (source, target) =
            _source is not null && _target is not null
                ? (_source, _target)
                : throw new InvalidOperationException("Not connected.");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);

        // The target may report a full disk while the source is still sending.
        var receiving = target.ReadResultAsync(stop.Token);
        var sending = SendAsync(source, target, isFinal, progress, stop.Token);
        try
        {
            await await Task.WhenAny(sending, receiving);
            await sending;
            Warning = (await receiving).Warning;
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_source is not null)
            await _source.DisposeAsync();
        if (_target is not null)
            await _target.DisposeAsync();
    }

    private async Task SendAsync(
        VolumeMoveStream source,
        VolumeMoveStream target,
        bool isFinal,
        Func<int, CancellationToken, Task> progress,
        CancellationToken ct
    )
    {
        var (from, to) = (new ChunkedStreamReader(source.Stream), new ChunkedStreamWriter(target.Stream));
        await source.GuardAsync(() => source.Stream.WriteMessageAsync(new VolumeCopyPass(isFinal), ct));
        while (
            await source.GuardAsync(() =>
                from.ReadAtLeastAsync(_buffer, _buffer.Length, throwOnEndOfStream: false, ct).AsTask()
            )
                is > 0
                    and var count
        )
        {
            await target.GuardAsync(() => to.WriteAsync(_buffer, 0, count, ct));
            await progress(count, ct);
        }

        // The target treats the pass as complete only after the source has confirmed it.
        await source.ReadResultAsync(ct);
        await target.GuardAsync(() => to.EndAsync(ct));
    }
}
