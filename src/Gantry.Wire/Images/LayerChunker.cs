using System.Buffers.Binary;
using System.IO.Hashing;

namespace Gantry.Wire.Images;

/// <summary>
/// Cuts an uncompressed layer into chunks, so that a change of one file changes only the chunks around it. It cuts at
/// each file, and within a file where a rolling hash of the content says so. Any bytes can be cut, not only a tar archive.
/// </summary>
internal sealed class LayerChunker(Stream layer)
{
    public const int MaxChunkBytes = 64 << 10;

    private const int MinChunkBytes = 4 << 10;
    private const int BlockBytes = 512;

    /// <summary>A cut follows about 8 KiB after the minimum.</summary>
    private const int CutBits = 13;

    /// <summary>
    /// The start of a file stays with its header, because it often repeats the header's time: Python's bytecode and
    /// gzip files have it there.
    /// </summary>
    private const int FileStartBytes = 32;

    private static readonly ulong[] Gear =
    [
        .. Enumerable.Range(0, 256).Select(value => XxHash3.HashToUInt64([(byte)value])),
    ];

    private readonly byte[] _buffer = new byte[1 << 20];
    private Memory<byte> _unread;
    private long _leftInFile;
    private bool _hasEnded;

    /// <summary>A weak hash is enough, because the receiver verifies the whole layer.</summary>
    public static ulong Hash(ReadOnlySpan<byte> chunk) => XxHash3.HashToUInt64(chunk);

    /// <returns>The next chunk, which is valid until the next call; empty at the end.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken ct)
    {
        if (_unread.Length < MaxChunkBytes && !_hasEnded)
            await FillAsync(ct);
        var chunk = _unread[..(_leftInFile > 0 ? CutContent(_unread.Span) : CutHeader(_unread.Span))];
        _unread = _unread[chunk.Length..];
        return chunk;
    }

    private async Task FillAsync(CancellationToken ct)
    {
        // Nothing else here waits, and a large layer must not keep a thread from the heartbeats.
        await Task.Yield();
        _unread.CopyTo(_buffer);
        var free = _buffer.AsMemory(_unread.Length);
        var read = await layer.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, ct);
        _hasEnded = read < free.Length;
        _unread = _buffer.AsMemory(0, _unread.Length + read);
    }

    private int CutHeader(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < BlockBytes + FileStartBytes)
            return bytes.Length;
        var padded = (ReadFileSize(bytes) + BlockBytes - 1) / BlockBytes * BlockBytes;
        var start = (int)Math.Min(padded, FileStartBytes);
        _leftInFile = padded - start;
        return BlockBytes + start;
    }

    private int CutContent(ReadOnlySpan<byte> bytes)
    {
        var length = FindCut(bytes[..(int)Math.Min(Math.Min(bytes.Length, MaxChunkBytes), _leftInFile)]);
        _leftInFile -= length;
        return length;
    }

    private static int FindCut(ReadOnlySpan<byte> bytes)
    {
        var gear = Gear.AsSpan(0, 256);
        var hash = 0UL;
        for (var i = MinChunkBytes; i < bytes.Length; i++)
        {
            hash = (hash << 1) + gear[bytes[i]];
            if (hash >> (64 - CutBits) == 0)
                return i + 1;
        }

        return bytes.Length;
    }

    // Octal digits, or for sizes above 8 GiB a big-endian number whose highest bit is set.
    private static long ReadFileSize(ReadOnlySpan<byte> header)
    {
        var field = header.Slice(124, 12);
        if (field[0] >= 0x80)
            return (long)(BinaryPrimitives.ReadUInt64BigEndian(field[4..]) & 0xFFFF_FFFF_FFFF);

        var size = 0L;
        foreach (var digit in field)
            size = digit is >= (byte)'0' and <= (byte)'7' ? (size * 8) + digit - '0' : size;
        return size;
    }
}
