using System.Text.Json;
using Etcdserverpb;
using Google.Protobuf;

namespace Gantry.Store.Etcd;

/// <summary>
/// Decides which manager leads. The term is the number of writes to the key <c>leader</c>, and every commit compares
/// it, so any manager may take over at any moment without harm. See decision 0042.
/// </summary>
/// <remarks>All methods throw <see cref="EtcdRequestException"/> when etcd has no quorum.</remarks>
internal sealed class EtcdElection(EtcdConnection connection, EtcdSettings settings)
{
    private readonly ByteString _leaderKey = GetKey(settings, "/leader");
    private readonly ByteString _challengeKey = GetKey(settings, "/challenge");

    /// <summary>Creates the condition that this term has not ended.</summary>
    public static Compare CreateTermComparison(EtcdSettings settings, long term) =>
        new()
        {
            Key = GetKey(settings, "/leader"),
            Target = Compare.Types.CompareTarget.Version,
            Version = term,
        };

    /// <summary>Reads the state as the quorum knows it.</summary>
    public async Task<ElectionState> ReadAsync(CancellationToken ct)
    {
        // '0' is the character after '/'.
        var read = await connection.SendAsync(
            new RangeRequest { Key = GetKey(settings, "/"), RangeEnd = GetKey(settings, "0") },
            ct
        );
        var leader = read.Kvs.FirstOrDefault(pair => pair.Key == _leaderKey);
        return new ElectionState(
            leader?.Version ?? 0,
            leader is null
                ? null
                : JsonSerializer.Deserialize(leader.Value.Span, EtcdJsonContext.Default.ElectedLeader),
            read.Kvs.FirstOrDefault(pair => pair.Key == _challengeKey)?.ModRevision ?? 0
        );
    }

    /// <summary>Ends a term, and names the leader of the next one.</summary>
    /// <returns>False if that term had already ended.</returns>
    public async Task<bool> TryBeginNextTermAsync(long term, ElectedLeader leader, CancellationToken ct)
    {
        var value = ByteString.CopyFrom(
            JsonSerializer.SerializeToUtf8Bytes(leader, EtcdJsonContext.Default.ElectedLeader)
        );
        var put = new RequestOp
        {
            RequestPut = new PutRequest { Key = _leaderKey, Value = value },
        };
        return (await connection.SendAsync(CreateRequest(term, put, CreateChallengeDeletion()), ct)).Succeeded;
    }

    /// <summary>Asks the leader of a term to show that it is alive. An open challenge stays as it is.</summary>
    public Task ChallengeAsync(long term, CancellationToken ct)
    {
        var request = CreateRequest(term, new RequestOp { RequestPut = new PutRequest { Key = _challengeKey } });
        request.Compare.Add(
            new Compare
            {
                Key = _challengeKey,
                Target = Compare.Types.CompareTarget.Version,
                Version = 0,
            }
        );
        return connection.SendAsync(request, ct);
    }

    public Task AnswerChallengeAsync(long term, CancellationToken ct) =>
        connection.SendAsync(CreateRequest(term, CreateChallengeDeletion()), ct);

    private static ByteString GetKey(EtcdSettings settings, string suffix) =>
        ByteString.CopyFromUtf8($"{settings.Prefix}/election{suffix}");

    private RequestOp CreateChallengeDeletion() =>
        new() { RequestDeleteRange = new DeleteRangeRequest { Key = _challengeKey } };

    private TxnRequest CreateRequest(long term, params RequestOp[] operations) =>
        new() { Compare = { CreateTermComparison(settings, term) }, Success = { operations } };
}
