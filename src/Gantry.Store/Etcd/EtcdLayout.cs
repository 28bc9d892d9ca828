using System.Buffers.Binary;
using System.Globalization;
using Etcdserverpb;
using Google.Protobuf;
using Mvccpb;

namespace Gantry.Store.Etcd;

/// <summary>The keys and values of one dataset. Each value has two 64-bit numbers, followed by JSON. Pure.</summary>
internal sealed class EtcdLayout(string prefix, string dataset)
{
    private const int HeaderBytes = 2 * sizeof(long);
    private const int RevisionDigits = 19;

    // '0' is the character after '/'.
    public RangeRequest SelectObjects() => new() { Key = GetKey("objects/"), RangeEnd = GetKey("objects0") };

    /// <param name="after">The revision number before the first batch.</param>
    /// <param name="until">The revision number of the last batch.</param>
    public RangeRequest SelectEvents(long after, long until) =>
        new() { Key = GetEventKey(after + 1), RangeEnd = GetEventKey(until + 1) };

    public ByteString GetObjectKey(StoredObjectKey key) => GetKey($"objects/{(int)key.Kind}/{key.Text}");

    public RequestOp ToOperation(VersionedWrite versioned)
    {
        var (write, kind) = (versioned.Write, (int)versioned.Write.Key.Kind);
        var key = GetObjectKey(write.Key);
        return write.Bytes is { } json
            ? CreatePut(key, kind, versioned.ModifiedAt, json)
            : new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } };
    }

    public RequestOp ToOperation(EventBatchRow row) =>
        CreatePut(GetEventKey(row.Revision), row.At.ToUnixTimeMilliseconds(), row.Count, row.Value);

    public static StoredObject ToObject(KeyValue pair)
    {
        var (kind, modifiedAt, json) = Split(pair);
        return new StoredObject((StoredObjectKind)kind, modifiedAt, json);
    }

    public static EventBatchRow ToEventRow(KeyValue pair)
    {
        var (at, count, json) = Split(pair);
        var revision = long.Parse(pair.Key.Span[^RevisionDigits..], CultureInfo.InvariantCulture);
        return new EventBatchRow(revision, DateTimeOffset.FromUnixTimeMilliseconds(at), (int)count, json);
    }

    private static RequestOp CreatePut(ByteString key, long first, long second, byte[] json)
    {
        var value = new byte[HeaderBytes + json.Length];
        BinaryPrimitives.WriteInt64BigEndian(value, first);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(sizeof(long)), second);
        json.CopyTo(value, HeaderBytes);
        return new RequestOp
        {
            RequestPut = new PutRequest { Key = key, Value = UnsafeByteOperations.UnsafeWrap(value) },
        };
    }

    private static (long First, long Second, byte[] Json) Split(KeyValue pair)
    {
        var value = pair.Value.Span;
        return value.Length > HeaderBytes
            ? (
                BinaryPrimitives.ReadInt64BigEndian(value),
                BinaryPrimitives.ReadInt64BigEndian(value[sizeof(long)..]),
                value[HeaderBytes..].ToArray()
            )
            : throw new StoreOpenException(
                $"The etcd key {pair.Key.ToStringUtf8()} was not written by Gantry. Restore a backup."
            );
    }

    private ByteString GetEventKey(long revision) => GetKey($"events/{$"{revision}".PadLeft(RevisionDigits, '0')}");

    private ByteString GetKey(string name) => ByteString.CopyFromUtf8($"{prefix}/{dataset}/{name}");
}
