using Google.Protobuf.Reflection;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>
/// Remembers the protobuf encoding of recent REST responses. Converting one takes over half the time of a call, and
/// clients that poll mostly get the same response again. The key is the response itself, so an entry cannot be stale,
/// and reaches only callers to whom the REST API has just given the same content.
/// </summary>
internal sealed class EncodedResponseCache
{
    /// <summary>With <see cref="MaxJsonBytes"/>, this limits the cache to about 8 MB.</summary>
    private const int Slots = 256;

    private const int MaxJsonBytes = 16 << 10;

    private readonly Entry?[] _entries = new Entry?[Slots];

    /// <param name="encode">Converts the JSON if it is not in the cache.</param>
    public byte[] GetOrAdd(MessageDescriptor type, byte[] json, Func<byte[]> encode)
    {
        if (json.Length > MaxJsonBytes)
            return encode();
        var hash = default(HashCode);
        hash.AddBytes(json);
        var slot = (uint)hash.ToHashCode() % Slots;
        if (_entries[slot] is not { } entry || entry.Type != type || !entry.Json.AsSpan().SequenceEqual(json))
            _entries[slot] = entry = new Entry(type, json, encode());
        return entry.Encoded;
    }

    private sealed record Entry(MessageDescriptor Type, byte[] Json, byte[] Encoded);
}
