using Gantry.Nodes.Managers;
using Gantry.SimulatedTests.Simulation;
using Gantry.Worker.Session.Https;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Who can connect to the etcd member of a manager.</summary>
public sealed class ReplicationPortTests
{
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task It_answers_the_managers_and_a_node_that_has_joined_but_no_other_machine()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        var (managers, machine) = (cluster.Nodes.ToList(), cluster.AddMachine());
        await cluster.AdvanceAsync(Settling);
        Assert.All(managers, manager => Assert.Equal(managers, ListClients(cluster, manager)));

        await cluster.JoinAsync(machine);
        await cluster.AdvanceAsync(Settling);
        Assert.Contains(machine, ListClients(cluster, cluster["one"]));

        await cluster.RunAsync($"node promote {machine}");
        await cluster.AdvanceAsync(Settling);
        Assert.All(cluster.Nodes, manager => Assert.Equal(cluster.Nodes, ListClients(cluster, manager)));
        Assert.NotNull(machine.Kernel.PeerClients);
    }

    [Fact]
    public async Task It_answers_a_manager_at_its_new_address_and_forgets_the_old_one()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        var (moved, old) = (cluster["three"], cluster["three"].Address);

        moved.PowerOff();
        moved.Settings = moved.Settings with { Advertise = $"{old}0" };
        await moved.StartAsync();
        await cluster.AdvanceAsync(Settling);
        Assert.All(cluster.Nodes, manager => Assert.Equal(cluster.Nodes, ListClients(cluster, manager)));

        await cluster.SkipAsync(TimeSpan.FromHours(2));
        await cluster.AdvanceAsync(2 * Settling);
        Assert.DoesNotContain(cluster["one"].Kernel.PeerClients!, client => $"{client}" == old);
    }

    [Fact]
    public async Task A_clone_is_admitted_when_it_asks_so_that_it_finds_its_original()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        var (original, clone) = (cluster["two"], cluster.AddMachine());
        await cluster.AdvanceAsync(Settling);
        Assert.DoesNotContain(clone, ListClients(cluster, original));

        var request = RequestAsync();
        await cluster.AdvanceUntilAsync(() => request.IsCompleted);

        Assert.Contains(clone, await request);

        async Task<List<TestNode>> RequestAsync()
        {
            var isAnswered = await PeerPortFilter.RequestAdmissionAsync(
                new SimulatedTransport(cluster.Network, clone.Address, clone.Clock).Dialer,
                new NodeCredentialsStore(original.Settings.DataDirectory).Read()!,
                new Uri(original.Settings.PeerUrl),
                clone.Clock,
                TestContext.Current.CancellationToken
            );
            return isAnswered ? ListClients(cluster, original) : [];
        }
    }

    [Fact]
    public async Task It_is_open_while_the_member_has_no_leader()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.AdvanceAsync(Settling);

        cluster["three"].Disconnect();
        await cluster.AdvanceAsync(3 * Settling);
        Assert.Null(cluster["three"].Kernel.PeerClients);
        Assert.NotNull(cluster["one"].Kernel.PeerClients);

        cluster["three"].Reconnect();
        await cluster.AdvanceAsync(Settling);
        Assert.NotNull(cluster["three"].Kernel.PeerClients);
    }

    [Fact]
    public async Task The_rules_end_with_the_member()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.AdvanceAsync(Settling);
        Assert.All(cluster.Nodes, manager => Assert.NotNull(manager.Kernel.PeerClients));

        await cluster.RunAsync("node demote two three");
        await cluster.AdvanceAsync(Settling);

        Assert.All(cluster.Nodes, node => Assert.Null(node.Kernel.PeerClients));
    }

    [Fact]
    public async Task A_machine_without_nftables_becomes_a_manager_and_says_so_once()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        cluster["two"].Kernel.FilterFault = "no nftables";

        await cluster.RunAsync("node promote two");
        await cluster.SkipAsync(TimeSpan.FromMinutes(10));
        await cluster.AdvanceAsync(Settling);

        await cluster.RunAsync("node ls", on: cluster["two"]);
        Assert.Single(cluster["two"].Log, line => line.Contains("no nftables", StringComparison.Ordinal));
    }

    private static List<TestNode> ListClients(TestCluster cluster, TestNode manager) =>
        [
            .. cluster.Nodes.Where(node =>
                manager.Kernel.PeerClients?.Any(client => $"{client}" == node.Address) ?? true
            ),
        ];
}
