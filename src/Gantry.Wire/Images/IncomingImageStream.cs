using Gantry.Host.Streams;

namespace Gantry.Wire.Images;

/// <summary>The connection over which an image arrives. It ends with an error if the sender sends nothing for too long.</summary>
/// <param name="name">The image, for the error.</param>
/// <param name="report">Called with the number of whole MiB that have arrived, when that changes.</param>
public sealed class IncomingImageStream(Stream connection, string name, Action<long> report, TimeProvider time)
    : UnseekableStream
{
    /// <summary>An engine exports a whole image before its sender can describe it.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private long _received;
    private long _reported = -1;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var timeout = _received == 0 ? StartTimeout : IdleTimeout;
        using var timeoutCts = new CancellationTokenSource(timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeoutCts.Token);
        int read;
        try
        {
            read = await connection.ReadAsync(buffer, linkedCts.Token);
        }
        catch (Exception ex) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateError(
                timeoutCts.IsCancellationRequested ? $"no data for {timeout.TotalSeconds:0} s" : ex.Message,
                ex
            );
        }

        // Messages and layers mark their own ends, so no reader gets as far as the end of the stream.
        if (read == 0 && !buffer.IsEmpty)
            throw CreateError("the connection was closed", cause: null);
        _received += read;
        if (_received >> 20 != _reported)
            report(_reported = _received >> 20);
        return read;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            await connection.WriteAsync(buffer, cancellationToken);
            await connection.FlushAsync(cancellationToken);
        }
        catch (Exception ex) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateError(ex.Message, ex);
        }
    }

    private WorkerConnectionException CreateError(string reason, Exception? cause) =>
        new($"The transfer of image {name} stopped: {reason.TrimEnd('.')}.", cause);
}
