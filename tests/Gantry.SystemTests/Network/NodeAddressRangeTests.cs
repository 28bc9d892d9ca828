using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SystemTests.Network;

/// <summary>Every node has an address range of its own, so that containers on all nodes reach each other.</summary>
public sealed class NodeAddressRangeTests
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: [httpd, -f, -h, /etc]
            stop_signal: SIGKILL
            hostname: "on-{{.Node.Hostname}}"
            deploy: {mode: global}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Five_workers_that_join_at_once_reach_each_other_also_after_a_shared_range_is_repaired()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 5, Ct);
        await cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("range"), Compose, Ct);
        await WaitUntilAllReachEachOtherAsync(cluster);
        var before = cluster.Running();

        await cluster.Server.TerminateAsync(Ct);
        await ShareRangeAsync(Path.Combine(cluster.Server.DataDirectory, "state.db"));
        await cluster.Server.StartAgainAsync(Ct);

        await cluster.Server.WaitUntilAsync(
            _ => Task.FromResult(cluster.Running().Except(before).Any()),
            Eventually.WaitTimeout,
            "a task is replaced",
            Ct
        );
        await WaitUntilAllReachEachOtherAsync(cluster);
    }

    // All workers get new ranges, in another order than they joined in.
    private static async Task ShareRangeAsync(string path)
    {
        await using var store = await StateStore.OpenAsync(
            new SqliteBackend(path),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var nodes = store.Current.Nodes.OrderBy(node => node.Index).ToList();
        Assert.Distinct(nodes.Select(node => node.Index));
        await store.UpdateAsync(
            tx => nodes.Skip(1).ToList().ForEach(node => tx.Put(node with { Index = nodes[0].Index })),
            Ct
        );
    }

    private static async Task WaitUntilAllReachEachOtherAsync(LabCluster cluster)
    {
        foreach (var machine in cluster.Lab.Machines)
        {
            var others = cluster.Lab.Machines.Except([machine]).Select(other => $"on-{other.Name}").ToList();
            var script =
                $"for name in {string.Join(' ', others)}; do timeout 2 wget -qO- $name/hostname; done 2>/dev/null; true";
            await Eventually.HoldsAsync(
                async ct =>
                    machine.Engine.Running() is [var container]
                    && (await cluster.RunGantryAsync(ct, "exec", container.TaskId, "sh", "-c", script)).Output.Trim()
                        == string.Join('\n', others),
                2 * Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync($"the container on {machine.Name} reaches all others"),
                Ct
            );
        }
    }
}
