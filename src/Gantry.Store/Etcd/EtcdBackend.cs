using System.Runtime.CompilerServices;
using Etcdserverpb;
using Gantry.Host.Processes;
using Gantry.Model.Events;
using Gantry.Store.Tables;
using Gantry.Wire;
using Google.Protobuf;
using Mvccpb;

namespace Gantry.Store.Etcd;

/// <summary>Stores the cluster's state in etcd. Each commit is one etcd transaction. See decision 0041.</summary>
internal sealed class EtcdBackend : IStateBackend
{
    /// <summary>The limits of the members that managers run themselves: the same as with SQLite.</summary>
    public static readonly CommitSizeLimits OwnMemberLimits = new(Operations: 4_096, Bytes: 32L << 20);

    private const int PageSize = 512;

    /// <summary>How many revisions are read at once when events are read backward.</summary>
    private const int WindowSize = 2_048;

    private readonly EtcdSettings _settings;
    private readonly EtcdConnection _connection;
    private readonly EtcdFence _fence;

    public EtcdBackend(EtcdSettings settings, TimeProvider time)
    {
        _settings = settings;
        _connection = new EtcdConnection(settings, time);
        _fence = new EtcdFence(_connection, settings);
    }

    public CommitSizeLimits Limits { get; private set; } = EtcdLimitProbe.DefaultLimits;

    /// <inheritdoc cref="EtcdFence.Head"/>
    public EtcdHead Head => _fence.Head;

    private EtcdLayout Layout => new(_settings.Prefix, _fence.Head.Dataset);

    /// <inheritdoc/>
    /// <exception cref="StoreUnavailableException">etcd cannot be reached.</exception>
    public async Task<StoredState> LoadAsync(CancellationToken ct)
    {
        var readAt = await ConnectAsync(ct);
        var (head, request) = (_fence.Head, Layout.SelectObjects());

        // A store without objects would be opened as a new cluster, whose workers then remove their containers.
        if ((_settings.SocketPath is not null || _settings.Term > 0 || _settings.IsReadOnly) && head.Objects == 0)
            throw new StoreOpenException(
                $"There is no store in {_settings}. Use another manager, or restore a backup."
            );
        request.Revision = readAt;
        var objects = await ReadAsync(request, ct).Select(EtcdLayout.ToObject).ToListAsync(ct);
        return objects.Count == head.Objects
            ? new StoredState(new ClusterRevision(head.Epoch, head.Revision), objects)
            : throw new StoreOpenException(
                $"The store in {_settings} is damaged: it has {objects.Count} objects instead of {head.Objects}. Nothing was changed. Restore a backup."
            );
    }

    /// <summary>Reads one object, without loading the store.</summary>
    /// <returns>Null if it does not exist.</returns>
    /// <exception cref="StoreUnavailableException">etcd cannot be reached.</exception>
    public async Task<T?> FindByNameAsync<T>(string name, CancellationToken ct)
        where T : class
    {
        if (_fence.Head.Objects == 0)
            await _fence.LoadAsync(ct);
        var type = ObjectTypeRegistry.GetDescriptor<T>();
        var request = new RangeRequest { Key = Layout.GetObjectKey(StoredObjectKey.FromName(type.Kind, name)) };
        return (await _connection.SendAsync(request, ct)).Kvs is [var pair]
            ? (T)type.Read(EtcdLayout.ToObject(pair).Bytes)
            : null;
    }

    /// <summary>
    /// Copies a store into etcd, and switches to the copy in one step. What it replaces stays in its dataset.
    /// </summary>
    /// <exception cref="StoreOpenException">etcd holds another cluster, or a later state of this one.</exception>
    /// <exception cref="StoreUnavailableException">etcd cannot be reached, or refuses the data.</exception>
    public async Task ImportAsync(Snapshot state, IEnumerable<EventBatchRow> events, CancellationToken ct)
    {
        await ConnectAsync(ct);
        ThrowIfOccupied(state);
        var batch = WriteBatch.FromSnapshot(state);
        var head = new EtcdHead(
            $"{state.Settings.ClusterId}-{EtcdFence.CreateId()}",
            state.Revision.Epoch,
            state.Revision.Number,
            batch.CountAddedObjects()
        );
        var layout = new EtcdLayout(_settings.Prefix, head.Dataset);

        // The comparison keeps a late copy of a request from overwriting what the new store has saved meanwhile.
        foreach (var chunk in Split(batch.Writes.Select(layout.ToOperation).Concat(events.Select(layout.ToOperation))))
            await _connection.SendAsync(
                new TxnRequest { Compare = { _fence.CreateComparison() }, Success = { chunk } },
                ct
            );
        Failpoint.Hit("etcd.before-head");
        await _fence.WriteAsync(head, []);
    }

    public Task CommitAsync(WriteBatch batch)
    {
        if (_settings.IsReadOnly)
            throw new StoreUnavailableException(
                StoreFailureReason.Io,
                "This manager is read-only. The change was not saved."
            );
        var (head, layout) = (_fence.Head, Layout);
        return _fence.WriteAsync(
            head with
            {
                Revision = batch.After.Revision.Number,
                Objects = head.Objects + batch.CountAddedObjects(),
                CommitId = EtcdFence.CreateId(),
            },
            batch
                .Writes.Select(layout.ToOperation)
                .Concat(batch.Events.Select(EventBatchRow.FromBatch).Select(layout.ToOperation))
        );
    }

    public Task<bool> ResolveCommitAsync() => _fence.ResolveAsync();

    public async Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct)
    {
        var (batches, found) = (new List<EventBatch>(), 0);
        var rows = query.Newest
            ? ReadBackwardAsync(query.After.Number, ct)
            : ReadForwardAsync(query.After.Number, long.MaxValue, ct);
        await foreach (var row in rows)
        {
            var batch = JsonWithoutDefaults.Read<EventBatch>(row.Value);
            var matches = batch.Events.Count(query.Matches);
            if (matches > 0)
                batches.Add(batch);
            if ((found += matches) >= query.Limit)
                break;
        }

        return [.. batches.OrderBy(batch => batch.Revision)];
    }

    public async Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(
        long after,
        long until,
        int limit,
        CancellationToken ct
    ) => await ReadForwardAsync(after, until, ct).Take(limit).ToListAsync(ct);

    public Task RemoveEventsAsync(long until, CancellationToken ct)
    {
        var range = Layout.SelectEvents(after: 0, until);
        var request = new DeleteRangeRequest { Key = range.Key, RangeEnd = range.RangeEnd };
        return _connection.CallAsync(
            (invoker, options) => new KV.KVClient(invoker).DeleteRangeAsync(request, options),
            ct
        );
    }

    public ValueTask DisposeAsync()
    {
        _connection.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc cref="EtcdFence.LoadAsync"/>
    private async Task<long> ConnectAsync(CancellationToken ct)
    {
        var readAt = await _fence.LoadAsync(ct);
        Limits =
            _settings.SocketPath is not null || _settings.IsReadOnly
                ? OwnMemberLimits
                : await EtcdLimitProbe.RunAsync(_connection, _fence.Key, ct);
        return readAt;
    }

    // A restore may replace its own cluster, and an import may replace an earlier import that was never used.
    private void ThrowIfOccupied(Snapshot state)
    {
        var head = _fence.Head;
        var isOwn = head.BelongsTo($"{state.Settings.ClusterId}");
        var isOlder =
            head.Epoch < state.Revision.Epoch
            || (head.CommitId is null && !new ClusterRevision(head.Epoch, head.Revision).IsAfter(state.Revision));
        if (head.Revision > 0 && !(isOwn && isOlder))
            throw new StoreOpenException(
                $"{_settings} already holds the store of another manager. Nothing was changed there. For a separate cluster, use another --etcd-prefix. To replace that manager, restore its backup with --restore."
            );
    }

    private IEnumerable<List<RequestOp>> Split(IEnumerable<RequestOp> operations)
    {
        var (chunk, bytes) = (new List<RequestOp>(), 0L);
        foreach (var operation in operations)
        {
            var size = operation.CalculateSize();
            if (chunk.Count == Limits.Operations || bytes + size > Limits.Bytes)
            {
                yield return chunk;
                (chunk, bytes) = ([], 0);
            }

            chunk.Add(operation);
            bytes += size;
        }

        yield return chunk;
    }

    // The events of a commit whose outcome is still unknown are not visible.
    private IAsyncEnumerable<EventBatchRow> ReadForwardAsync(long after, long until, CancellationToken ct) =>
        ReadAsync(Layout.SelectEvents(Math.Min(after, _fence.Head.Revision), Math.Min(until, _fence.Head.Revision)), ct)
            .Select(EtcdLayout.ToEventRow);

    // For a descending order, etcd would load the whole range into memory, whatever the limit.
    private async IAsyncEnumerable<EventBatchRow> ReadBackwardAsync(
        long after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var oldest = await ReadForwardAsync(after, long.MaxValue, ct).FirstOrDefaultAsync(ct);
        for (var until = _fence.Head.Revision; until >= oldest?.Revision; until -= WindowSize)
        {
            await foreach (var row in ReadForwardAsync(Math.Max(after, until - WindowSize), until, ct).Reverse())
                yield return row;
        }
    }

    private async IAsyncEnumerable<KeyValue> ReadAsync(
        RangeRequest request,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        request.Limit = PageSize;
        while (true)
        {
            var page = await _connection.SendAsync(request, ct);
            foreach (var pair in page.Kvs)
                yield return pair;
            if (!page.More)
                yield break;
            request.Key = ByteString.CopyFromUtf8(page.Kvs[^1].Key.ToStringUtf8() + '\0');
        }
    }
}
