namespace Gantry.Worker.Dns;

/// <summary>Host names as text and in packets (RFC 1035 3.1).</summary>
internal static class DnsNameEncoder
{
    public const int MaxLabel = 63;

    private const int MaxName = 253;

    /// <summary>Whether a packet can hold the name.</summary>
    public static bool CanEncode(string name)
    {
        foreach (var label in name.AsSpan().Split('.'))
        {
            if (name.AsSpan(label).Length is 0 or > MaxLabel)
                return false;
        }

        return name.Length <= MaxName;
    }

    /// <summary>Length in a packet, without compression.</summary>
    public static int GetByteCount(string name) => name.Length + 2;

    /// <param name="name">An ASCII name for which <see cref="CanEncode"/> returns true.</param>
    public static void Write(Span<byte> buffer, string name)
    {
        var index = 0;
        foreach (var part in name.AsSpan().Split('.'))
        {
            var label = name.AsSpan(part);
            buffer[index++] = (byte)label.Length;
            foreach (var character in label)
                buffer[index++] = (byte)character;
        }

        buffer[index] = 0;
    }

    /// <summary>Moves past a name in a packet, without following its pointers.</summary>
    /// <returns>False if the packet does not contain a complete name.</returns>
    public static bool TryStepOver(ReadOnlySpan<byte> packet, ref int index)
    {
        while (index < packet.Length)
        {
            var length = packet[index];
            if (length == 0)
            {
                index++;
                return true;
            }

            if ((length & 0xC0) == 0xC0)
            {
                index += 2;
                return index <= packet.Length;
            }

            if (length > MaxLabel)
                return false;
            index += 1 + length;
        }

        return false;
    }
}
