using Gantry.Host.Streams;
using Gantry.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// An image archive while it arrives: reports progress, and ends with an error if the sender sends nothing for too
/// long.
/// </summary>
internal sealed class IncomingImageArchive(
    Stream blocks,
    string name,
    long bytes,
    TimeSpan idleTimeout,
    Action<string> progress,
    TimeProvider time
) : UnseekableStream
{
    private const int Mebibyte = 1 << 20;

    /// <summary>An engine writes a whole image to its disk before it sends the first byte.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    private long _received;
    private long _reported = -1;

    /// <summary>Who sends the image, for progress messages.</summary>
    public required string Source { get; init; }

    /// <summary>
    /// Why the archive is incomplete. The engine, which reads it, would only report an invalid archive.
    /// </summary>
    public WorkerConnectionException? Failure { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var timeout = _received == 0 ? StartTimeout : idleTimeout;
        using var timeoutCts = new CancellationTokenSource(timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeoutCts.Token);
        try
        {
            var read = await blocks.ReadAsync(buffer, linkedCts.Token);
            _received += read;
            if (_received / Mebibyte != _reported)
            {
                _reported = _received / Mebibyte;
                progress(
                    $"Pulling image {name} from {Source}: {_reported} of {Math.Max(bytes, _received) / Mebibyte} MiB."
                );
            }

            return read;
        }
        catch (Exception ex) when (!cancellationToken.IsCancellationRequested)
        {
            Failure =
                ex as WorkerConnectionException
                ?? new WorkerConnectionException(
                    $"The transfer of image {name} stopped: {(timeoutCts.IsCancellationRequested ? $"no data for {timeout.TotalSeconds:0} s" : ex.Message)}.",
                    ex
                );
            throw Failure;
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
