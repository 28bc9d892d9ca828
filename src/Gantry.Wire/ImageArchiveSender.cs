using System.Buffers;
using System.Text;

namespace Gantry.Wire;

/// <summary>The tar archive that <c>docker save</c> writes and <c>docker load</c> reads.</summary>
/// <remarks>
/// From engine 25 on, each layer is a file named after its digest. An engine does not read the files of layers that it
/// already has (source: moby image/tarexport/load.go), so they can be left out. Older engines name them differently,
/// and everything is sent.
/// </remarks>
public static class ImageArchiveSender
{
    private const int BlockBytes = 512;
    private const string BlobFolder = "blobs/sha256/";

    /// <summary>Offers an image, and sends what the receiver lacks.</summary>
    /// <param name="save">Opens the archive; called only if something must be sent.</param>
    public static async Task SendAsync(
        Stream to,
        ImageOffer offer,
        Func<CancellationToken, Task<Stream>> save,
        CancellationToken ct
    )
    {
        await to.WriteMessageAsync(offer, ct);
        var accepted = await to.ReadMessageAsync<ImageOfferResponse>(ct);
        if (accepted.IsKnown)
            return;
        await using var archive = await save(ct);
        var blocks = new ChunkedStreamWriter(to);
        var (known, missing) = (offer.Layers.Take(accepted.KnownLayers), offer.Layers.Skip(accepted.KnownLayers));
        await CopyAsync(archive, blocks, [.. known.Except(missing)], ct);
        await blocks.EndAsync(ct);
    }

    /// <param name="layers">Digests of the layers to leave out.</param>
    internal static async Task CopyAsync(
        Stream archive,
        Stream to,
        IReadOnlyCollection<string> layers,
        CancellationToken ct
    )
    {
        if (layers.Count == 0)
        {
            await archive.CopyToAsync(to, ct);
            return;
        }

        var leftOut = layers.Select(l => BlobFolder + l[(l.IndexOf(':', StringComparison.Ordinal) + 1)..]).ToHashSet();
        var block = new byte[BlockBytes];

        // Headers that describe the next file, and are left out with it.
        var before = new MemoryStream();
        while (await archive.ReadAtLeastAsync(block, BlockBytes, throwOnEndOfStream: false, ct) == BlockBytes)
        {
            var isExtension = block[156] is (byte)'x' or (byte)'L' or (byte)'K';
            var size = (ReadEntrySize(block) + BlockBytes - 1) / BlockBytes * BlockBytes;
            if (isExtension)
            {
                before.Write(block);
                await CopyAsync(archive, before, size, ct);
                continue;
            }

            var target = leftOut.Contains(ReadEntryName(block)) ? Stream.Null : to;
            before.Position = 0;
            await before.CopyToAsync(target, ct);
            before.SetLength(0);
            await target.WriteAsync(block, ct);
            await CopyAsync(archive, target, size, ct);
        }
    }

    private static string ReadEntryName(byte[] header) => Encoding.ASCII.GetString(header, 0, 100).TrimEnd('\0');

    // Octal digits, or for sizes above 8 GiB a big-endian number whose highest bit is set.
    private static long ReadEntrySize(byte[] header)
    {
        var field = header.AsSpan(124, 12);
        if ((field[0] & 0x80) == 0)
        {
            var digits = Encoding.ASCII.GetString(field).Trim('\0', ' ');
            return digits.Length == 0 ? 0 : Convert.ToInt64(digits, 8);
        }

        var size = 0L;
        foreach (var part in field[4..])
            size = (size << 8) | part;
        return size;
    }

    private static async Task CopyAsync(Stream from, Stream to, long length, CancellationToken ct)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(1 << 17);
        try
        {
            while (length > 0)
            {
                var read = await from.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, length)), ct);
                if (read == 0)
                    throw new EndOfStreamException("The image archive ended in the middle of a file.");
                await to.WriteAsync(buffer.AsMemory(0, read), ct);
                length -= read;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
