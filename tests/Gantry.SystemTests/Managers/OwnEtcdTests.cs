using System.Net;
using Gantry.Hosting;
using Gantry.Manager.Crypto;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Memory;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SystemTests.Managers;

/// <summary>The etcd member that a manager runs, without a manager around it.</summary>
[Trait(Tier.Name, Tier.Smoke)]
public sealed class OwnEtcdTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-");
    private readonly ElectedLeader _leader = new(IdGenerator.CreateSecure().CreateNodeId(), "https://192.0.2.1:4000");
    private EtcdSupervisor? _etcd;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private static TimeProvider Time => TimeProvider.System;

    private EtcdSupervisor Etcd => _etcd ?? throw new InvalidOperationException("Not started.");

    [Fact]
    public async Task A_former_leader_cannot_write_even_before_its_successor_has()
    {
        await using var former = await OpenAsync(new EtcdBackend(Etcd.Settings with { Term = 1 }, Time));
        await WriteAsync(former, version: 1);

        Assert.True(await Etcd.Election.TryBeginNextTermAsync(1, _leader, Ct));
        Assert.False(await Etcd.Election.TryBeginNextTermAsync(1, _leader, Ct));

        var refusal = await Assert.ThrowsAsync<StoreUnavailableException>(() => WriteAsync(former, version: 2));
        Assert.Equal(StoreFailureReason.Lost, refusal.Reason);
        await using var successor = await OpenAsync(new EtcdBackend(Etcd.Settings with { Term = 2 }, Time));
        Assert.Equal(1, successor.Current.FindSharedKeys()?.Version);
    }

    [Fact]
    public async Task A_member_that_has_reached_its_quota_frees_space_and_accepts_changes_again()
    {
        await using var store = await OpenAsync(new EtcdBackend(Etcd.Settings with { Term = 1 }, Time));

        await WaitForAsync(StoreFailureReason.Full);
        await WaitForAsync(null);

        Task WaitForAsync(StoreFailureReason? outcome) =>
            Eventually.HoldsAsync(
                async _ =>
                    (
                        await Record.ExceptionAsync(() => WriteAsync(store, version: 1)) as StoreUnavailableException
                    )?.Reason == outcome,
                Eventually.WaitTimeout,
                () => Task.FromResult($"a write ends with '{outcome}'"),
                Ct
            );
    }

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(File.Exists(EtcdCluster.Program), "No etcd: run ./dev install test.");
        var settings = ReplicationSettings.Default with
        {
            PeerListen = new IPEndPoint(IPAddress.Loopback, Ports.FindFree()),
            QuotaBytes = 8 << 20,
        };
        var group = new ManagerGroup(
            EtcdLaunch.ExportWithKey(ClusterCaKeys.Create(Time.GetUtcNow()).Issuing),
            [],
            settings.ElectionTimeout,
            new InheritedAcmeSettings("")
        );
        var membership = new ManagerMembership(
            "one",
            $"https://{settings.PeerListen}",
            $"one=https://{settings.PeerListen}",
            group
        );
        var folder = new ManagerFolder(_folder.FullName);
        folder.Create(membership);
        _etcd = new EtcdSupervisor(
            new EtcdProcess(RunEtcdCommand.GetLauncher(GantryBinary.Path), Time),
            new EtcdLaunch(folder, membership, settings, EtcdCluster.Program) { IsFounder = true },
            Time,
            NullLogger.Instance
        );
        await _etcd.WaitUntilReadyAsync(Ct);

        await using var empty = await OpenAsync(new MemoryBackend());
        await using var backend = new EtcdBackend(_etcd.Settings, Time);
        await backend.ImportAsync(empty.Current, [], Ct);
        await _etcd.Election.TryBeginNextTermAsync(0, _leader, Ct);
    }

    public async ValueTask DisposeAsync()
    {
        if (_etcd is not null)
            await _etcd.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private static Task<StateStore> OpenAsync(IStateBackend backend) =>
        StateStore.OpenAsync(backend, Time, NullLogger<StateStore>.Instance, Ct);

    private static async Task WriteAsync(StateStore store, long version) =>
        await store.UpdateAsync(tx => tx.Put(new SharedKeyFiles(version, new byte[256 << 10])), Ct);
}
