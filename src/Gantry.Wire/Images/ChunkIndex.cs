using System.Buffers.Binary;
using Gantry.Host.Files;

namespace Gantry.Wire.Images;

/// <summary>The chunks of the layers that a receiver already has, numbered from 0.</summary>
internal sealed class ChunkIndex(string folder) : IDisposable
{
    /// <summary>About 30 GiB of layers. Their hashes must fit into one frame.</summary>
    private const int MaxChunks = 4 << 20;

    private readonly SpoolFile _content = new(folder);
    private readonly MemoryStream _hashes = new();

    /// <summary>Where each chunk begins in <see cref="_content"/>, and where the last one ends.</summary>
    private readonly List<long> _offsets = [0];

    public int Count => _offsets.Count - 1;

    public async Task AddAsync(ImageLayer layer, CancellationToken ct)
    {
        await using var tar = ImageLayer.Decompress(layer.Open!(), layer.Blob.MediaType);
        var chunker = new LayerChunker(tar);
        var hash = new byte[sizeof(ulong)];
        while (Count < MaxChunks && await chunker.ReadAsync(ct) is { IsEmpty: false } chunk)
        {
            _content.Append(chunk.Span);
            _offsets.Add(_content.Length);
            BinaryPrimitives.WriteUInt64BigEndian(hash, LayerChunker.Hash(chunk.Span));
            _hashes.Write(hash);
        }
    }

    /// <summary>Returns eight bytes for each chunk.</summary>
    public byte[] GetHashes() => _hashes.ToArray();

    /// <exception cref="InvalidDataException">There are no such chunks.</exception>
    public Stream OpenRead(int first, int count) =>
        first >= 0 && count > 0 && count <= Count - first
            ? _content.OpenRead(_offsets[first], _offsets[first + count] - _offsets[first])
            : throw new InvalidDataException("The sender refers to chunks that were not offered.");

    public void Dispose()
    {
        _content.Dispose();
        _hashes.Dispose();
    }
}
