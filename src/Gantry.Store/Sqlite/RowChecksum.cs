using System.Buffers.Binary;
using System.Numerics;

namespace Gantry.Store.Sqlite;

/// <summary>
/// CRC-32C over a row. SQLite checks the structure of its pages, not their content: a flipped bit in a replica count
/// would otherwise be served as if somebody had written it.
/// </summary>
internal static class RowChecksum
{
    public static long Compute(long first, long second, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var crc = BitOperations.Crc32C(BitOperations.Crc32C(~0u, (ulong)first), (ulong)second);

        // The length detects characters that moved between key and value.
        crc = BitOperations.Crc32C(crc, (ulong)key.Length);
        return ~Add(Add(crc, key), value);
    }

    private static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var b in bytes)
            crc = BitOperations.Crc32C(crc, b);
        return crc;
    }
}
