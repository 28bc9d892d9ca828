using Gantry.Host.Streams;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Worker;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>The manager passes images from the nodes that have them to those that need them.</summary>
public sealed class ImageRelayTests : IAsyncLifetime
{
    private const string Image = "shop/web:1";

    private readonly SampleObjects _samples = new();
    private readonly SemaphoreSlim _mayFinish = new(0);
    private readonly List<NodeId> _senders = [];
    private StateStore? _store;
    private NodeId? _away;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private StateStore Store => _store ?? throw new InvalidOperationException("Not opened yet.");

    public async ValueTask InitializeAsync() =>
        _store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );

    public async ValueTask DisposeAsync()
    {
        await Store.DisposeAsync();
        _mayFinish.Dispose();
    }

    [Fact]
    public async Task A_node_sends_to_three_nodes_at_a_time_and_receivers_become_senders()
    {
        var source = await AddAsync("n0", hasImage: true, needsImage: false);
        var receivers = new List<Node>();
        for (var i = 1; i <= 5; i++)
            receivers.Add(await AddAsync($"n{i}", hasImage: false, needsImage: true));
        var relay = new ImageRelay(
            Store,
            new BlobStore(Path.GetTempPath(), TimeProvider.System),
            TimeProvider.System,
            NullLogger<ImageRelay>.Instance
        );
        var offers = receivers.ConvertAll(r => RequestAsync(relay, r));

        await Task.WhenAll(await FirstAsync(offers, 3));
        Assert.Equal([source.Id, source.Id, source.Id], Senders());

        // Which three receivers are served first is not deterministic.
        var helper = receivers[offers.FindIndex(o => o.IsCompleted)];
        await Store.UpdateAsync(tx => tx.Put(Inventory(helper)), Ct);
        await Task.WhenAll(offers).WaitAsync(TimeSpan.FromSeconds(30), Ct);
        Assert.Equal(2, Senders().Count(s => s == helper.Id));
        _mayFinish.Release(5);
    }

    [Fact]
    public async Task A_sender_that_is_offline_or_has_failed_before_is_replaced_by_another_one()
    {
        var (failed, away) = (
            await AddAsync("n0", hasImage: true, needsImage: false),
            await AddAsync("n1", hasImage: true, needsImage: false)
        );
        var last = await AddAsync("n2", hasImage: true, needsImage: false);
        var receiver = await AddAsync("n3", hasImage: false, needsImage: true);
        _away = away.Id;
        _mayFinish.Release();

        var offer = await RequestAsync(
            new ImageRelay(
                Store,
                new BlobStore(Path.GetTempPath(), TimeProvider.System),
                TimeProvider.System,
                NullLogger<ImageRelay>.Instance
            ),
            receiver,
            failed.Id
        );

        Assert.Equal(last.Id, offer.From);
        Assert.DoesNotContain(failed.Id, Senders());
    }

    [Fact]
    public async Task A_node_gets_no_image_that_none_of_its_tasks_uses()
    {
        await AddAsync("n0", hasImage: true, needsImage: false);
        var curious = await AddAsync("n1", hasImage: false, needsImage: false);

        var offer = await RequestAsync(
            new ImageRelay(
                Store,
                new BlobStore(Path.GetTempPath(), TimeProvider.System),
                TimeProvider.System,
                NullLogger<ImageRelay>.Instance
            ),
            curious
        );

        Assert.Equal($"no task of this node uses {Image}", offer.Problem);
        Assert.Empty(Senders());
    }

    [Fact]
    public async Task Concurrent_transfers_share_the_cluster_rate_limit()
    {
        // A tenth of a second at 1 Mbit/s.
        const int ImageBytes = 12_500;
        var time = new ManualTime();
        var relay = new ImageRelay(
            Store,
            new BlobStore(Path.GetTempPath(), TimeProvider.System),
            time,
            NullLogger<ImageRelay>.Instance
        );
        await Store.UpdateAsync(tx => tx.Put(tx.State.Settings with { ImageRateMbits = 1 }), Ct);
        await AddAsync("n0", hasImage: true, needsImage: false);

        Task[] transfers =
        [
            TransferAsync(await AddAsync("n1", hasImage: false, needsImage: true)),
            TransferAsync(await AddAsync("n2", hasImage: false, needsImage: true)),
        ];
        await WorkerNode.WaitUntilAsync(() => time.Waiting == 2);

        time.Advance(TimeSpan.FromMilliseconds(99));
        Assert.Equal(2, time.Waiting);
        time.Advance(TimeSpan.FromMilliseconds(100));
        await WorkerNode.WaitUntilAsync(() => transfers.Any(t => t.IsCompleted));
        Assert.Equal(1, time.Waiting);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await Task.WhenAll(transfers).WaitAsync(TimeSpan.FromSeconds(30), Ct);

        async Task TransferAsync(Node node)
        {
            var (sender, fromSender) = DuplexStream.CreatePair();
            var (receiver, toReceiver) = DuplexStream.CreatePair();
            await sender.WriteMessageAsync(new ImageOffer("sha256:1", ImageBytes, []), Ct);
            await sender.WriteAsync(new byte[ImageBytes], Ct);
            await receiver.WriteMessageAsync(new ImageTransferRequest(Image), Ct);

            var serving = relay.ServeAsync(
                node.Id,
                toReceiver,
                ScriptedWorker.CreateClient(Store, (_, _) => fromSender, TimeProvider.System)
            );
            await receiver.ReadMessageAsync<ImageOffer>(Ct);
            await receiver.ReadExactlyAsync(new byte[ImageBytes], Ct);
            await receiver.DisposeAsync();
            await serving;
        }
    }

    private static async Task<IEnumerable<Task>> FirstAsync(List<Task<ImageOffer>> offers, int count)
    {
        while (true)
        {
            // Check only once: an offer that completed between two checks would be waited for again.
            var open = offers.Where(o => !o.IsCompleted).ToList();
            if (offers.Count - open.Count >= count)
                return offers.Except(open);
            await Task.WhenAny(open).WaitAsync(TimeSpan.FromSeconds(30), Ct);
        }
    }

    private static ImageInventory Inventory(Node node) =>
        new(node.Id, [new NodeImage("sha256:1", 1) { Tags = [Image] }]);

    private List<NodeId> Senders()
    {
        lock (_senders)
            return [.. _senders];
    }

    private async Task<Node> AddAsync(string name, bool hasImage, bool needsImage)
    {
        var node = _samples.Node(name) with { State = NodeState.Ready };
        await Store.UpdateAsync(
            tx =>
            {
                tx.Put(node);
                if (hasImage)
                    tx.Put(Inventory(node));
                if (!needsImage)
                    return;
                var service = _samples.Service($"web-{name}");
                tx.Put(service);
                tx.Put(SampleObjects.Revision(service.Id, 1) with { Container = new ContainerSpec(Image) });
                tx.Put(_samples.Task(service, 1, node.Id, TaskState.Assigned));
            },
            Ct
        );
        return node;
    }

    /// <returns>The offer that the node gets.</returns>
    private async Task<ImageOffer> RequestAsync(ImageRelay relay, Node node, params NodeId[] failed)
    {
        var (worker, manager) = DuplexStream.CreatePair();
        _ = relay.ServeAsync(
            node.Id,
            manager,
            ScriptedWorker.CreateClient(Store, (sender, _) => Open(sender), TimeProvider.System)
        );
        await worker.WriteMessageAsync(new ImageTransferRequest(Image) { Failed = failed }, Ct);
        return await worker.ReadMessageAsync<ImageOffer>(Ct);
    }

    private Stream Open(NodeId sender)
    {
        lock (_senders)
            _senders.Add(sender);
        if (sender == _away)
            throw new WorkerConnectionException("The node is away.");
        var (worker, manager) = DuplexStream.CreatePair();
        _ = SendAsync();
        return manager;

        async Task SendAsync()
        {
            await using var closing = worker;
            await worker.WriteMessageAsync(new ImageOffer("sha256:1", 1, []), Ct);
            await _mayFinish.WaitAsync(Ct);
        }
    }
}
