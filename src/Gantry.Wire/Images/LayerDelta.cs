using System.Buffers.Binary;

namespace Gantry.Wire.Images;

/// <summary>A layer as instructions to rebuild it from the chunks that the receiver has.</summary>
/// <remarks>
/// An instruction is two big-endian integers: the first chunk to copy and the number of chunks, or
/// <see cref="NewBytes"/> and the number of bytes that follow.
/// </remarks>
internal sealed class LayerDelta
{
    private const int NewBytes = -1;
    private const int InstructionBytes = 2 * sizeof(int);

    /// <summary>A receiver takes a long silence for a lost connection.</summary>
    private const int FlushBytes = 16 << 20;

    private readonly byte[] _hashes;
    private readonly Dictionary<ulong, int> _numbers;
    private readonly byte[] _instruction = new byte[InstructionBytes];

    /// <param name="hashes">See <see cref="ChunkIndex.GetHashes"/>.</param>
    public LayerDelta(byte[] hashes)
    {
        _hashes = hashes;
        _numbers = new(Count);
        for (var number = 0; number < Count; number++)
            _numbers.TryAdd(GetHash(number), number);
    }

    private int Count => _hashes.Length / sizeof(ulong);

    /// <summary>Passes on the bytes that a delta stands for.</summary>
    /// <param name="append">Reads a stream up to the given number of bytes.</param>
    /// <exception cref="InvalidDataException">The delta is invalid.</exception>
    public static async Task ApplyAsync(
        Stream delta,
        ChunkIndex chunks,
        Func<Stream, long, Task> append,
        CancellationToken ct
    )
    {
        var instruction = new byte[InstructionBytes];
        while (await delta.ReadAtLeastAsync(instruction, InstructionBytes, throwOnEndOfStream: false, ct) > 0)
        {
            var first = BinaryPrimitives.ReadInt32BigEndian(instruction);
            var count = BinaryPrimitives.ReadInt32BigEndian(instruction.AsSpan(sizeof(int)));
            await (first == NewBytes ? append(delta, count) : append(chunks.OpenRead(first, count), long.MaxValue));
        }
    }

    /// <param name="layer">Uncompressed.</param>
    public async Task WriteAsync(Stream layer, Stream delta, CancellationToken ct)
    {
        var chunker = new LayerChunker(layer);
        var run = default(Run);
        var unflushed = 0;
        while (await chunker.ReadAsync(ct) is { IsEmpty: false } chunk)
        {
            var number = Find(LayerChunker.Hash(chunk.Span), expected: run.End);
            unflushed += chunk.Length;
            if (number != run.End || unflushed >= FlushBytes)
            {
                await WriteInstructionAsync(delta, run.First, run.Count, ct);
                run = new Run(number ?? run.End, Count: 0);
            }

            if (number is null)
            {
                await WriteInstructionAsync(delta, NewBytes, chunk.Length, ct);
                await delta.WriteAsync(chunk, ct);
            }
            else
            {
                run = run with { Count = run.Count + 1 };
            }

            if (unflushed < FlushBytes)
                continue;
            await delta.FlushAsync(ct);
            unflushed = 0;
        }

        await WriteInstructionAsync(delta, run.First, run.Count, ct);
    }

    // Of equal chunks, the one that continues the run saves an instruction.
    private int? Find(ulong hash, int expected)
    {
        if (expected < Count && GetHash(expected) == hash)
            return expected;
        return _numbers.TryGetValue(hash, out var number) ? number : null;
    }

    private ulong GetHash(int number) => BinaryPrimitives.ReadUInt64BigEndian(_hashes.AsSpan(number * sizeof(ulong)));

    private ValueTask WriteInstructionAsync(Stream delta, int first, int count, CancellationToken ct)
    {
        if (count == 0)
            return ValueTask.CompletedTask;
        BinaryPrimitives.WriteInt32BigEndian(_instruction, first);
        BinaryPrimitives.WriteInt32BigEndian(_instruction.AsSpan(sizeof(int)), count);
        return delta.WriteAsync(_instruction, ct);
    }

    /// <summary>Chunks that follow each other at the receiver too.</summary>
    private readonly record struct Run(int First, int Count)
    {
        public int End => First + Count;
    }
}
