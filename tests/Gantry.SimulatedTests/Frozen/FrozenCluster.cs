using Gantry.Nodes.Storage;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Frozen;

/// <summary>Puts frozen data on new machines, an hour after it was written. Their engines are empty, and Gantry does not run yet.</summary>
internal static class FrozenCluster
{
    /// <summary>Creates the manager <c>one</c>, and the worker <c>two</c>.</summary>
    public static async Task<TestCluster> CreateWithSqliteAsync(FrozenData frozen)
    {
        var cluster = await CreateEmptyAsync(frozen);
        FrozenData.CopyFolder(frozen.Manager, cluster["one"].Settings.DataDirectory);
        FrozenData.CopyFolder(frozen.Worker, cluster["two"].Settings.DataDirectory);
        return cluster;
    }

    /// <summary>Creates the managers <c>one</c> and <c>two</c>.</summary>
    public static async Task<TestCluster> CreateWithEtcdAsync(FrozenData frozen)
    {
        var cluster = await CreateEmptyAsync(frozen);
        foreach (var node in cluster.Nodes)
            FrozenData.CopyFolder(frozen.GetEtcdManager(node.Name), node.Settings.DataDirectory);
        cluster.Etcd.Import(
            [.. cluster.Nodes.Select(node => new ManagerFolder(node.Settings.DataDirectory))],
            frozen.ReadEtcdKeys()
        );
        return cluster;
    }

    /// <summary>Creates both machines without any data.</summary>
    public static async Task<TestCluster> CreateEmptyAsync(FrozenData frozen)
    {
        var backup = await frozen.ReadClusterBackupAsync(TestContext.Current.CancellationToken);
        var cluster = new TestCluster();
        cluster.Time.Clock.Pause(backup.Manifest.CreatedAt.AddHours(1) - cluster.Time.Clock.GetUtcNow());
        var manager = cluster.AddMachine();
        var worker = cluster.AddMachine();
        worker.Settings = worker.Settings with { Join = new Uri(manager.Settings.ManagerAddress) };
        ExampleCluster.AddImages(cluster);
        return cluster;
    }

    /// <summary>Starts both nodes, and waits until one leads.</summary>
    public static async Task StartNodesAsync(this TestCluster cluster)
    {
        foreach (var node in cluster.Nodes)
            await node.StartAsync();
        await cluster.AdvanceUntilAsync(() => cluster.Nodes.Any(node => node.State is not null));
    }
}
