using System.Security.Cryptography;
using Gantry.Host.Files;
using ZstdSharp;

namespace Gantry.Wire.Images;

/// <summary>
/// Receives one image from an <see cref="ImageSender"/>, and verifies each layer by its diff ID. The layers stay
/// uncompressed, and can be read until the receiver is disposed.
/// </summary>
/// <param name="folder">A folder on a disk, with room for the layers that are sent and for those that they replace.</param>
public sealed class ImageReceiver(Stream connection, IReusableLayers reusable, string folder) : IDisposable
{
    /// <summary>Below this, reading the previous image takes longer than sending the layer over a slow line.</summary>
    private const int MinDeltaBytes = 128 << 10;

    /// <summary>A node cuts a layer into chunks about this many times as fast as a slow line carries it.</summary>
    private const int ChunkingSpeedup = 100;

    private readonly byte[] _buffer = new byte[1 << 18];
    private SpoolFile? _spool;
    private ChunkIndex? _chunks;

    private SpoolFile Spool => _spool ??= new SpoolFile(folder);

    /// <summary>Accepts an offer. Unless the connection is lost, the sender has finished afterwards, also after a failure.</summary>
    /// <exception cref="InvalidDataException">The image is incomplete or damaged.</exception>
    /// <exception cref="IOException">The disk is full.</exception>
    /// <exception cref="WorkerConnectionException">The sender stopped before the end.</exception>
    public async Task<ImageParts> ReceiveAsync(CancellationToken ct)
    {
        await connection.WriteMessageAsync(new ImageOfferResponse(), ct);
        var layout = await connection.ReadMessageAsync<ImageLayout>(ct);
        var config = await connection.ReadFrameAsync(ct);
        try
        {
            var image = new ImageParts(config);
            await ReceiveLayersAsync(image, layout, ct);
            await connection.WriteMessageAsync(new LayerRequest(), ct);
            return image;
        }
        catch (Exception ex) when (ex is InvalidDataException or IOException)
        {
            await connection.WriteMessageAsync(new LayerRequest(), ct);
            throw;
        }
    }

    public void Dispose()
    {
        _spool?.Dispose();
        _chunks?.Dispose();
    }

    private async Task ReceiveLayersAsync(ImageParts image, ImageLayout layout, CancellationToken ct)
    {
        foreach (var layer in await reusable.ListKnownAsync(image, ct))
            image.Add(layer);
        var missing = image.DiffIds.Distinct().Where(diffId => image.FindLayer(diffId) is null);
        var wanted = missing.Select(diffId => GetOffered(layout, diffId)).ToList();
        var remaining = wanted.Sum(layer => layer.Bytes);
        var chunks = wanted.Exists(IsLarge) ? await IndexPreviousAsync(image, remaining, ct) : null;

        var hasSentHashes = false;
        foreach (var layer in wanted)
        {
            var request = new LayerRequest(layer.DiffId) { RemainingBytes = remaining };
            ImageLayer? received = null;
            if (chunks is not null && IsLarge(layer))
            {
                received = await RequestAsync(layer, request with { IsDelta = true, HasHashes = !hasSentHashes }, ct);
                hasSentHashes = true;
            }

            received ??= await RequestAsync(layer, request, ct);
            image.Add(received ?? throw new InvalidDataException($"Layer {layer.DiffId} has another content."));
            remaining -= layer.Bytes;
        }
    }

    private static bool IsLarge(OfferedLayer layer) => layer.Bytes >= MinDeltaBytes;

    private static OfferedLayer GetOffered(ImageLayout layout, string diffId) =>
        layout.Layers.FirstOrDefault(layer => layer.DiffId == diffId)
        ?? throw new InvalidDataException(
            $"The sender's Docker cannot export layer {diffId}. Remove the base image there, and pull and build again."
        );

    /// <returns>Null if the previous image has nothing that is worth reading.</returns>
    private async Task<ChunkIndex?> IndexPreviousAsync(ImageParts image, long wantedBytes, CancellationToken ct)
    {
        var replaced = (await reusable.ListPreviousAsync(ct)).Where(layer =>
            image.FindLayer(layer.DiffId) is null && layer.Blob.Size / ChunkingSpeedup <= wantedBytes
        );
        try
        {
            _chunks = new ChunkIndex(folder);
            foreach (var layer in replaced)
                await _chunks.AddAsync(layer, ct);
            return _chunks.Count > 0 ? _chunks : null;
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException or ZstdException)
        {
            // The previous image is damaged, or the disk has room only for the new one.
            _chunks?.Dispose();
            return null;
        }
    }

    /// <returns>Null if what arrives is not that layer.</returns>
    private async Task<ImageLayer?> RequestAsync(OfferedLayer layer, LayerRequest request, CancellationToken ct)
    {
        var start = Spool.Length;
        await connection.WriteMessageAsync(request, ct);
        if (request.HasHashes)
            await connection.WriteFrameAsync(_chunks!.GetHashes(), ct);

        var blocks = new ChunkedStreamReader(connection);
        string? digest;
        try
        {
            digest = await SpoolAsync(
                blocks,
                request.IsDelta ? ImageLayer.ZstdType : layer.MediaType,
                request.IsDelta,
                ct
            );
        }
        catch (Exception ex) when (ex is InvalidDataException or ZstdException or EndOfStreamException)
        {
            digest = null;
        }
        catch (IOException)
        {
            // The sender reads the reason only after it has sent the layer.
            await blocks.CopyToAsync(Stream.Null, ct);
            throw;
        }

        await blocks.CopyToAsync(Stream.Null, ct);
        var length = Spool.Length - start;
        return digest == layer.DiffId
            ? ImageLayer.CreateUncompressed(digest, length, () => Spool.OpenRead(start, length))
            : null;
    }

    /// <returns>The digest of the uncompressed layer.</returns>
    private async Task<string> SpoolAsync(Stream blocks, string mediaType, bool isDelta, CancellationToken ct)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await using var content = ImageLayer.Decompress(blocks, mediaType);
        await (
            isDelta ? LayerDelta.ApplyAsync(content, _chunks!, AppendAsync, ct) : AppendAsync(content, long.MaxValue)
        );
        return $"sha256:{Convert.ToHexStringLower(hash.GetHashAndReset())}";

        async Task AppendAsync(Stream source, long maxBytes)
        {
            while (maxBytes > 0)
            {
                var buffer = _buffer.AsMemory(0, (int)Math.Min(_buffer.Length, maxBytes));
                var read = await source.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct);
                if (read == 0)
                    return;
                hash.AppendData(_buffer, 0, read);
                Spool.Append(_buffer.AsSpan(0, read));
                maxBytes -= read;
            }
        }
    }
}
