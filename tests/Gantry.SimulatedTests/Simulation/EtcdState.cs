using System.Collections.Immutable;
using Etcdserverpb;
using Google.Protobuf;
using Mvccpb;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>What a simulated etcd member has applied: the keys and the members, after a number of changes.</summary>
/// <param name="ClusterId">Members of different clusters ignore each other.</param>
internal sealed record EtcdState(string ClusterId, ImmutableList<Member> Members)
{
    public long Index { get; init; } = 1;

    public long Revision { get; private init; } = 1;

    private ImmutableSortedSet<KeyValue> Keys { get; init; } =
        ImmutableSortedSet.Create<KeyValue>(
            Comparer<KeyValue>.Create((one, other) => one.Key.Span.SequenceCompareTo(other.Key.Span))
        );

    private EtcdState? Previous { get; init; }

    public RangeResponse Read(RangeRequest request)
    {
        var state = this;
        while (request.Revision > 0 && state.Revision > request.Revision)
            state = state.Previous!;
        var found = state.Select(request.Key, request.RangeEnd).ToList();
        var limit = request.Limit > 0 ? (int)request.Limit : found.Count;
        return new RangeResponse
        {
            Header = new() { Revision = Revision },
            Kvs = { found.Take(limit) },
            More = found.Count > limit,
        };
    }

    public (EtcdState Next, TxnResponse Response) Apply(TxnRequest request)
    {
        var response = new TxnResponse { Succeeded = request.Compare.All(IsMet) };
        var keys = Keys;
        foreach (var operation in response.Succeeded ? request.Success : request.Failure)
        {
            if (operation.RequestPut is { } put)
                keys = keys.Remove(new KeyValue { Key = put.Key }).Add(CreateNextVersion(put));
            else if (operation.RequestDeleteRange is { } range)
                keys = keys.Except(Select(range.Key, range.RangeEnd));
            response.Responses.Add(
                new ResponseOp { ResponseRange = operation.RequestRange is { } read ? Read(read) : null }
            );
        }

        var next = keys == Keys ? this : this with { Keys = keys, Revision = Revision + 1, Previous = this };
        response.Header = new() { Revision = next.Revision };
        return (next, response);
    }

    private KeyValue Find(ByteString key) => Select(key, ByteString.Empty).FirstOrDefault() ?? new KeyValue();

    private KeyValue CreateNextVersion(PutRequest put) =>
        new()
        {
            Key = put.Key,
            Value = put.Value,
            ModRevision = Revision + 1,
            Version = Find(put.Key).Version + 1,
        };

    private IEnumerable<KeyValue> Select(ByteString from, ByteString end)
    {
        var first = Keys.IndexOf(new KeyValue { Key = from });
        for (var index = first < 0 ? ~first : first; index < Keys.Count; index++)
        {
            var key = Keys[index].Key;
            if (end.IsEmpty ? key != from : key.Span.SequenceCompareTo(end.Span) >= 0)
                yield break;
            yield return Keys[index];
        }
    }

    private bool IsMet(Compare comparison) =>
        comparison switch
        {
            { Result: Compare.Types.CompareResult.Equal, Target: Compare.Types.CompareTarget.Version } => Find(
                comparison.Key
            ).Version == comparison.Version,
            { Result: Compare.Types.CompareResult.Equal, Target: Compare.Types.CompareTarget.Mod } => Find(
                comparison.Key
            ).ModRevision == comparison.ModRevision,
            _ => throw new NotSupportedException($"The simulated etcd cannot compare {comparison}."),
        };
}
