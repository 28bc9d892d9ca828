using System.Security.Cryptography;
using System.Text.Json;
using Etcdserverpb;
using Google.Protobuf;
using Mvccpb;

namespace Gantry.Store.Etcd;

/// <summary>
/// Writes to etcd only while the key <c>head</c> is as this process left it. So a process that was replaced can write
/// nothing, and a request that arrives twice or late has no effect. One write at a time.
/// </summary>
internal sealed class EtcdFence(EtcdConnection connection, EtcdSettings settings)
{
    private volatile EtcdHead _head = new(
        CreateId(),
        ClusterRevision.First.Epoch,
        ClusterRevision.First.Number,
        Objects: 0
    );
    private long _modRevision;
    private EtcdHead? _attempted;
    private EtcdHead? _cancellation;

    public ByteString Key { get; } = ByteString.CopyFromUtf8($"{settings.Prefix}/head");

    /// <summary>The last head that is known to be saved, or that of a new store.</summary>
    public EtcdHead Head => _head;

    public static string CreateId() => RandomNumberGenerator.GetHexString(16, lowercase: true);

    /// <summary>Creates the condition that the head has not been written since.</summary>
    public Compare CreateComparison() =>
        new()
        {
            Key = Key,
            Target = Compare.Types.CompareTarget.Mod,
            Result = Compare.Types.CompareResult.Equal,
            ModRevision = _modRevision,
        };

    /// <returns>The etcd revision at which the head was read.</returns>
    /// <exception cref="StoreOpenException">The head was written by another program or by a newer version.</exception>
    public async Task<long> LoadAsync(CancellationToken ct)
    {
        var response = await connection.SendAsync(new RangeRequest { Key = Key }, ct);
        if (response.Kvs is [var pair])
        {
            _head = Parse(pair) is { Format: EtcdHead.CurrentFormat } head
                ? head
                : throw new StoreOpenException(
                    $"The data in {settings} was written by another program or by a newer version of Gantry. Use another --etcd-prefix, or install that version."
                );
            _modRevision = pair.ModRevision;
        }

        return response.Header.Revision;
    }

    /// <summary>Applies the operations and replaces the head, atomically.</summary>
    /// <param name="next">Must differ from every head that was written before.</param>
    /// <inheritdoc cref="IStateBackend.CommitAsync" path="/exception"/>
    public async Task WriteAsync(EtcdHead next, IEnumerable<RequestOp> operations)
    {
        (_attempted, _cancellation) = (next, null);
        try
        {
            await SendOrRefuseAsync(next, operations);
        }
        catch (EtcdRequestException ex)
        {
            throw new StoreUnavailableException(
                StoreFailureReason.Unknown,
                $"{ex.Message} The change may or may not have been saved: check when etcd is back.",
                ex
            );
        }
    }

    /// <inheritdoc cref="IStateBackend.ResolveCommitAsync"/>
    public async Task<bool> ResolveAsync()
    {
        // Rewriting the head makes the attempt fail its comparison, if it has not arrived yet.
        await SendAsync(_cancellation ??= _head with { CommitId = CreateId() }, []);
        return _head == _attempted;
    }

    private static EtcdHead? Parse(KeyValue pair)
    {
        try
        {
            return JsonSerializer.Deserialize(pair.Value.Span, EtcdJsonContext.Default.EtcdHead);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task SendOrRefuseAsync(EtcdHead next, IEnumerable<RequestOp> operations)
    {
        try
        {
            await SendAsync(next, operations);
        }
        catch (EtcdRequestException ex) when (!ex.MayStillArrive)
        {
            // etcd checks its quota again when it applies a write, and then reports an error without undoing it.
            if (TryAdopt(await connection.SendAsync(new RangeRequest { Key = Key }, CancellationToken.None)))
                return;
            throw ex.Message.Contains("database space exceeded", StringComparison.Ordinal)
                ? new StoreUnavailableException(
                    StoreFailureReason.Full,
                    settings.SocketPath is not null
                        ? "The database of the managers is full, and the change was not saved. Gantry is freeing unused space: retry in a minute, and see 'gantry cluster status'."
                        : $"{ex.Message} The change was not saved. Compact and defragment etcd, or raise its quota, and then run 'etcdctl alarm disarm'.",
                    ex
                )
                : new StoreUnavailableException(
                    StoreFailureReason.Io,
                    $"{ex.Message} The change was not saved. See docs/managers.md for the settings that etcd needs.",
                    ex
                );
        }
    }

    private async Task SendAsync(EtcdHead next, IEnumerable<RequestOp> operations)
    {
        var value = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(next, EtcdJsonContext.Default.EtcdHead));
        var request = new TxnRequest
        {
            Compare = { CreateComparison(), EtcdElection.CreateTermComparison(settings, settings.Term) },
            Success =
            {
                operations,
                new RequestOp
                {
                    RequestPut = new PutRequest { Key = Key, Value = value },
                },
            },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = Key } } },
        };
        var response = await connection.SendAsync(request, CancellationToken.None);
        if (response.Succeeded)
            (_head, _modRevision) = (next, response.Header.Revision);
        else if (response.Responses[0].ResponseRange.Kvs is [var head] && head.ModRevision == _modRevision)
            throw new StoreUnavailableException(
                StoreFailureReason.Lost,
                "Another manager has become the leader. This manager can no longer save changes."
            );
        else if (!TryAdopt(response.Responses[0].ResponseRange))
            throw new StoreUnavailableException(
                StoreFailureReason.Lost,
                $"Another manager has written to {settings}, or etcd has lost data. This manager can no longer save changes."
            );
    }

    /// <returns>Whether an attempt of this process, whose answer was lost, has written the head that was read.</returns>
    private bool TryAdopt(RangeResponse read)
    {
        if (
            read.Kvs is not [var pair]
            || Parse(pair) is not { } found
            || (found != _attempted && found != _cancellation)
        )
            return false;
        (_head, _modRevision) = (found, pair.ModRevision);
        return true;
    }
}
