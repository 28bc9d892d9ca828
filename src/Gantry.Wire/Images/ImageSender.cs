using Gantry.Host.Streams;
using ZstdSharp;

namespace Gantry.Wire.Images;

/// <summary>
/// Sends one image to an <see cref="ImageReceiver"/>: from a client, a node or the cluster's registry. See decision 0094.
/// </summary>
/// <param name="report">Called often while a layer is sent.</param>
public sealed class ImageSender(Stream connection, Action<ImageSendProgress>? report = null)
{
    private const int CompressionLevel = 3;
    private const int BufferBytes = 1 << 17;

    private LayerDelta _delta = new([]);
    private long _finishedBytes;

    /// <summary>The bytes of layers that have crossed the connection.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Offers an image, and sends what the receiver lacks.</summary>
    /// <param name="open">Called only if something must be sent.</param>
    /// <returns>False if the receiver already had the image.</returns>
    public async Task<bool> SendAsync(
        ImageOffer offer,
        Func<CancellationToken, Task<ImageParts>> open,
        CancellationToken ct
    )
    {
        await connection.WriteMessageAsync(offer, ct);
        if ((await connection.ReadMessageAsync<ImageOfferResponse>(ct)).IsKnown)
            return false;

        var image = await open(ct);
        await connection.WriteMessageAsync(new ImageLayout([.. image.Layers.Select(Describe)]), ct);
        await connection.WriteFrameAsync(image.Config, ct);
        while (await connection.ReadMessageAsync<LayerRequest>(ct) is { DiffId: { } diffId } request)
        {
            if (request.HasHashes)
                _delta = new LayerDelta(await connection.ReadFrameAsync(ct));
            var layer = image.FindLayer(diffId)
                ?? throw new WorkerConnectionException($"The receiver asks for layer {diffId}, which was not offered.");
            await SendLayerAsync(layer, request, ct);
            _finishedBytes += layer.Blob.Size;
        }

        return true;
    }

    private static OfferedLayer Describe(ImageLayer layer) =>
        new(
            layer.DiffId,
            layer.Blob.MediaType == ImageLayer.TarType ? ImageLayer.ZstdType : layer.Blob.MediaType,
            layer.Blob.Size
        );

    private async Task SendLayerAsync(ImageLayer layer, LayerRequest request, CancellationToken ct)
    {
        await using var blob = layer.Open!();
        var blocks = new ChunkedStreamWriter(connection);
        var counted = new CountingStream(blocks, connection, Count);
        if (!request.IsDelta && layer.Blob.MediaType != ImageLayer.TarType)
        {
            await blob.CopyToAsync(counted, BufferBytes, ct);
        }
        else
        {
            // The last bytes are written, and counted, when the compressor is disposed. The blob must still be open then.
            await using var tar = ImageLayer.Decompress(blob, layer.Blob.MediaType);
            await using var compressed = new CompressionStream(counted, CompressionLevel);
            await (
                request.IsDelta ? _delta.WriteAsync(tar, compressed, ct) : tar.CopyToAsync(compressed, BufferBytes, ct)
            );
        }

        await blocks.EndAsync(ct);

        void Count(int bytes)
        {
            SentBytes += bytes;
            report?.Invoke(new(_finishedBytes + blob.Position, _finishedBytes + request.RemainingBytes, SentBytes));
        }
    }

    private sealed class CountingStream(Stream blocks, Stream connection, Action<int> onWritten) : UnseekableStream
    {
        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            await blocks.WriteAsync(buffer, cancellationToken);
            await connection.FlushAsync(cancellationToken);
            onWritten(buffer.Length);
        }

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }
}

/// <summary>How far an <see cref="ImageSender"/> is with the layers that the receiver lacks.</summary>
/// <param name="SentBytes">See <see cref="ImageSender.SentBytes"/>.</param>
public readonly record struct ImageSendProgress(long DoneBytes, long TotalBytes, long SentBytes);
