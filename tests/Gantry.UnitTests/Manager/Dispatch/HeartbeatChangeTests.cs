using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Nodes.Workers;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>
/// Tests changing the heartbeat interval of a connected node, which receives it with its next heartbeat.
/// </summary>
public sealed class HeartbeatChangeTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly NodeId _node = IdGenerator.CreateSeeded(1).CreateNodeId();
    private readonly NodeHeartbeatTracker _heartbeats;
    private readonly HeartbeatMonitor _monitor;
    private StateStore _store = null!;
    private TaskStatusInbox _inbox = null!;
    private InProcessManagerClient _managerClient = null!;
    private TimeSpan _interval;
    private DateTimeOffset _lastContactAt;

    public HeartbeatChangeTests()
    {
        _heartbeats = new NodeHeartbeatTracker(_time);
        _monitor = new HeartbeatMonitor(_heartbeats);
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(3),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var folder = Directory.CreateTempSubdirectory("gantry-");
        var authority = ClusterCertificateAuthority.Open(
            EncryptionKeyStore.FromDataDirectory(folder.FullName),
            _time.GetUtcNow()
        );
        folder.Delete(recursive: true);
        _inbox = new TaskStatusInbox(_store, _time, NullLogger<TaskStatusInbox>.Instance, DataKeyCipher.CreateLocked());
        _managerClient = new InProcessManagerClient(
            new WorkerSessions(
                _store,
                _inbox,
                new NodeRecordUpdater(_store, _time),
                _heartbeats,
                new NodeResourceUsageCache(),
                new PendingWorkerStreams(),
                (_, _) => null,
                value => value,
                () => [],
                authority,
                new ImageRelay(
                    _store,
                    new BlobStore(Path.GetTempPath(), TimeProvider.System),
                    _time,
                    NullLogger<ImageRelay>.Instance
                ),
                _time
            )
        );
    }

    public ValueTask DisposeAsync()
    {
        _inbox.Dispose();
        return _store.DisposeAsync();
    }

    [Theory]
    [InlineData(1, 30)]
    [InlineData(30, 1)]
    public async Task A_node_that_keeps_its_assigned_heartbeat_interval_never_times_out(int before, int after)
    {
        await BeginAsync(before);
        await BeatAsync(seconds: 100);

        await SetAsync(after);
        await BeatAsync(seconds: 200);

        Assert.Equal(TimeSpan.FromSeconds(after), _interval);
    }

    [Fact]
    public async Task A_node_unaware_of_a_shorter_interval_times_out_once_its_heartbeat_is_due()
    {
        await BeginAsync(every: 30);
        await SetAsync(every: 1);

        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.Empty(_monitor.Evaluate(_store.Current).Turns);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(NodeState.Suspected, Assert.Single(_monitor.Evaluate(_store.Current).Turns).To);
    }

    private async Task SetAsync(int every) =>
        await _store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.Settings with
                    {
                        ChosenLiveness = new HeartbeatSettings(
                            TimeSpan.FromSeconds(every),
                            TimeSpan.FromSeconds(3 * every),
                            TimeSpan.FromSeconds(8 * every),
                            TimeSpan.FromSeconds(15 * every)
                        ),
                    }
                ),
            Ct
        );

    private async Task BeginAsync(int every)
    {
        await SetAsync(every);
        await new NodeRecordUpdater(_store, _time).AdmitOwnAsync(_node, "n1", "192.0.2.1", Ct);
        _interval = (
            await _managerClient.RegisterAsync(
                new WorkerHello(
                    _node,
                    "n1",
                    "192.0.2.1",
                    WorkerProtocolVersion.Oldest,
                    WorkerProtocolVersion.Newest,
                    ReportedNodeProperties.Unknown
                ),
                Ct
            )
        ).HeartbeatEvery;
        _lastContactAt = _time.GetUtcNow();
    }

    /// <summary>Sends heartbeats like a worker, while the manager checks once per second.</summary>
    private async Task BeatAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            if (_time.GetUtcNow() - _lastContactAt >= _interval)
            {
                _interval = (await _managerClient.SendHeartbeatAsync(_node, new Heartbeat(1, 1), Ct)).HeartbeatEvery
                    ?? _interval;
                _lastContactAt = _time.GetUtcNow();
            }

            Assert.Empty(_monitor.Evaluate(_store.Current).Turns);
        }
    }
}
