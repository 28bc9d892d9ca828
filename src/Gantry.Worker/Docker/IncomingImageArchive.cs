using Gantry.Model.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// An image archive while it arrives: reports progress, and ends with an error if the sender sends nothing for too
/// long.
/// </summary>
internal sealed class IncomingImageArchive(Stream blocks, string name, long bytes, TimeSpan silence, Action<string> progress, TimeProvider time) : UnseekableStream
{
    private const int Mebibyte = 1 << 20;

    private long _received;
    private long _told = -1;

    /// <summary>
    /// Why the archive is incomplete. The engine, which reads it, would only report an invalid archive.
    /// </summary>
    public WorkerConnectionException? Failure { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var patience = new CancellationTokenSource(silence, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, patience.Token);
        try
        {
            var read = await blocks.ReadAsync(buffer, either.Token);
            _received += read;
            if (_received / Mebibyte != _told)
            {
                _told = _received / Mebibyte;
                progress($"Pulling image {name} from another node: {_told} of {Math.Max(bytes, _received) / Mebibyte} MiB.");
            }

            return read;
        }
        catch (Exception broken) when (!cancellationToken.IsCancellationRequested)
        {
            Failure = broken as WorkerConnectionException ?? new WorkerConnectionException($"The transfer of image {name} stopped: {(patience.IsCancellationRequested ? $"no data for {silence.TotalSeconds:0} s" : broken.Message)}.", broken);
            throw Failure;
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
