using System.Globalization;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.LongRuns;

/// <summary>Fifty machines, or as many as <c>GANTRY_NODES</c> says, each with its own engine, on the real mesh.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class ScaleTests
{
    private const int Managers = 3;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    private static readonly int Size = int.Parse(
        Environment.GetEnvironmentVariable("GANTRY_NODES") ?? "50",
        CultureInfo.InvariantCulture
    );

    private static readonly int Replicas = 4 * Size;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_nodes_join_at_once_take_a_release_survive_the_loss_of_a_fifth_and_are_upgraded()
    {
        Report($"starting {Size} engines");
        await using var cluster = await ManagerCluster.CreateInLabAsync(Size, Ct);
        var (nodes, admin) = (cluster.Nodes, cluster.Nodes[0]);
        var binary = await GantryBinary.CopyAsync(admin.Folder, Ct);
        await LinkBinariesAsync(cluster, binary);

        // All machines share the processor, so that a busy one delays the heartbeats of all others.
        admin.Variables["GANTRY_ELECTION_TIMEOUT"] = "5s";
        await cluster.FoundAsync();
        await cluster.RunAsync(admin, "gantry cluster update --heartbeat 10s --suspect-after 30s --down-after 60s");
        Report("joining");
        foreach (var node in nodes.Skip(1))
            node.Start();
        await WaitForNodesAsync(cluster, admin);
        await cluster.RunAsync(admin, "gantry node promote m2 m3");
        await WaitForNodesAsync(cluster, admin);

        Report($"deploying {Replicas} containers");
        await DeployAsync(cluster, admin, version: 1);
        Report("releasing under load");
        await WithoutLostRequestsAsync(cluster, () => DeployAsync(cluster, admin, version: 2));

        var leader = await cluster.WaitForManagersAsync(admin, Managers);
        List<ManagerNode> lost = [leader, .. nodes.TakeLast(Size / 5)];
        admin = nodes.Take(Managers).First(node => node != leader);
        Report($"powering off the leader and {lost.Count - 1} workers");
        await Task.WhenAll(lost.Select(node => node.Machine.PowerOffAsync(Ct)));
        await WaitForReplicasAsync(cluster, admin, version: 2);

        Report("powering them on");
        await Task.WhenAll(lost.Select(node => node.Machine.PowerOnAsync(Ct)));
        lost.ForEach(node => node.Start());
        await WaitForNodesAsync(cluster, admin);
        await cluster.WaitForManagersAsync(admin, Managers);
        await WaitForReplicasAsync(cluster, admin, version: 2);

        Report("upgrading under load");
        var containers = await cluster.ListContainersAsync("scale");
        await cluster.RunAsync(admin, $"cp {binary} next; echo another build >>next");
        await WithoutLostRequestsAsync(cluster, () =>
            RunAsync(cluster, admin, "gantry cluster upgrade --to ./next --node-timeout 3m")
        );
        Assert.All(nodes, node =>
            Assert.Equal(new FileInfo($"{admin.Folder}/next").Length, new FileInfo(node.Machine.Network.Binary!).Length)
        );
        Assert.Equal(containers, await cluster.ListContainersAsync("scale"));
        Report("done");
    }

    private static void Report(string line) => LongRun.Report($"scale: {line}");

    // Each machine can replace its file, and all share the pages of the first.
    private static async Task LinkBinariesAsync(ManagerCluster cluster, string binary)
    {
        foreach (var network in cluster.Nodes.Select(node => node.Machine.Network))
        {
            network.Binary = $"{Directory.CreateDirectory($"{network.Folder}/bin").FullName}/gantry";
            await HostTool.RunAsync(Ct, "ln", binary, network.Binary);
        }
    }

    private static Task<string> RunAsync(ManagerCluster cluster, ManagerNode admin, string script) =>
        cluster.RunAsync(
            new GantryCommand(admin.Folder) { ["GANTRY_HOST"] = $"unix://{admin.SocketPath}", Timeout = Deadline },
            script
        );

    private static async Task DeployAsync(ManagerCluster cluster, ManagerNode admin, int version)
    {
        await File.WriteAllTextAsync(
            $"{admin.Folder}/compose.yaml",
            $$"""
            services:
              web:
                image: busybox:1.36
                init: true
                command: ["sh", "-c", "echo {{version}} >/index.html; exec httpd -f -p 8080 -h /"]
                ports: ["8080:8080"]
                deploy:
                  replicas: {{Replicas}}
                  update_config: {parallelism: {{Replicas / 10}}}
            """,
            Ct
        );
        await RunAsync(cluster, admin, "gantry deploy scale --yes --timeout 30m");
        await WaitForReplicasAsync(cluster, admin, version);
    }

    private static async Task WithoutLostRequestsAsync(ManagerCluster cluster, Func<Task> work)
    {
        var done = $"{cluster.Nodes[0].Folder}/{Path.GetRandomFileName()}";
        var clients = cluster
            .Nodes.Where((_, index) => index % 20 == 0)
            .Select(node =>
                new GantryCommand(node.Folder) { Network = node.Machine.Network, Timeout = Deadline }.RunScriptAsync(
                    RoutedStack.BuildRequestLoop($"busybox wget http://{node.Host}:8080/", $"sleep 0.2; [ -e {done} ]"),
                    Ct
                )
            )
            .ToList();
        try
        {
            await work();
        }
        finally
        {
            await File.WriteAllTextAsync(done, "", Ct);
        }

        var lost = string.Concat((await Task.WhenAll(clients)).Select(client => client.ExpectSuccess().Output));
        Assert.True(lost.Length == 0, cluster.Describe($"requests were lost:\n{lost}"));
    }

    private static Task WaitForNodesAsync(ManagerCluster cluster, ManagerNode admin) =>
        WaitAsync(
            cluster,
            async () => (await admin.Api.GetNodesAsync(Ct)).Items.Count(node => node.State == NodeState.Ready) == Size,
            "all nodes are ready"
        );

    private static async Task WaitForReplicasAsync(ManagerCluster cluster, ManagerNode admin, int version)
    {
        await WaitAsync(
            cluster,
            async () =>
                cluster.Nodes.Sum(node => node.Machine.Engine.GetRunningIds().Count) == Replicas
                && (await admin.Api.GetServicesAsync("scale", Ct)).Single().InService == Replicas,
            "all replicas are in service"
        );
        foreach (var node in cluster.Nodes.Where(node => !node.Process.HasExited))
        {
            var request = $"timeout 10 busybox wget -q -O - http://{node.Host}:8080/ || true";
            await WaitAsync(
                cluster,
                async () => await node.Machine.Network.RunAsync(Ct, "sh", "-c", request) == $"{version}",
                $"{node.Name} serves version {version}"
            );
        }
    }

    // Polls slowly, because the machines need the processor.
    private static async Task WaitAsync(ManagerCluster cluster, Func<Task<bool>> condition, string claim) =>
        await Eventually.HoldsAsync(
            async _ =>
            {
                try
                {
                    return await condition();
                }
                catch (HttpRequestException)
                {
                    // No manager leads at the moment.
                    return false;
                }
            },
            Deadline,
            () => Task.FromResult(cluster.Describe(claim)),
            Ct,
            interval: TimeSpan.FromSeconds(2)
        );
}
