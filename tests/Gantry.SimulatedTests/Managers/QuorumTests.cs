using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Three members with a volume each, of which Gantry never stops a second one.</summary>
public sealed class QuorumTests
{
    [Theory]
    [InlineData(4)]
    [InlineData(30)]
    public async Task A_restart_waits_for_a_member_whose_node_is_off_and_says_so(int secondsOff)
    {
        await using var cluster = await StartAsync();
        var node = GetMember(cluster, "3").Node;
        node.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(secondsOff));
        var before = cluster.ListContainerIds();

        var waiting = await cluster.RunAsync("service restart q_m --detach -q");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Contains(
            "q_m.1 is not stopped while q_m.3 is out of service",
            (await cluster.RunAsync($"deployment inspect {waiting.Out}")).Out,
            StringComparison.Ordinal
        );

        // The node sends heartbeats before it has found out that its container is gone.
        node.Engine.Gate.Duration = _ => TimeSpan.FromMilliseconds(300);
        await node.StartAsync();
        await cluster.RunAsync("deployment watch q");
        Assert.Equal(3, cluster.ListContainerIds().Except(before).Count());
    }

    [Fact]
    public async Task A_rollback_first_brings_back_the_member_that_has_failed()
    {
        await using var cluster = await StartAsync();

        await cluster.DeployAsync("q", Compose("bad2"), exitCode: ExitCode.DeploymentFailed);

        Assert.Equal(["1 v1", "2 v1", "3 v1"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_volume_move_waits_for_a_member_that_is_starting()
    {
        await using var cluster = await StartAsync();
        var target = GetMember(cluster, "2").Node;
        GetMember(cluster, "3").Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        var move = await cluster.RunAsync($"volume move q-1 --to {target}");

        Assert.Contains("The move has to wait: q_m.1", move.Out, StringComparison.Ordinal);
        Assert.Equal(target, GetMember(cluster, "1").Node);
    }

    [Fact]
    public async Task A_fix_reaches_all_members_at_once_if_none_is_ready()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("member", _ => new SimulatedImage { HealthyAfter = TimeSpan.FromHours(1) });
        await cluster.DeployAsync("q", Compose("v1", "manager"), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await cluster.DeployAsync("q", Compose("v2", "manager"), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(["1 v2", "2 v2", "3 v2"], cluster.ListVersions());
    }

    [Theory]
    [InlineData("etcd1 etcd2 etcd3", "", 2)]
    [InlineData("db-primary db-secondary1 db-secondary2", "", 2)]
    [InlineData("east north west", "command: '--join=east:80'", 2)]
    [InlineData("east north west", "x-gantry: {release: {quorum_group: kv}}", 2)]
    [InlineData("east north west", "", 0)]
    public async Task Services_of_one_store_take_turns_in_an_update_and_its_rollback(
        string names,
        string setting,
        int fewest
    )
    {
        await using var cluster = await StartUnwatchedAsync(ComposeServices("v1", names, setting));
        List<int> healthy = [];
        cluster.Stepped += () => healthy.Add(cluster.RunningContainers().Count(member => member.IsHealthy));

        await cluster.DeployAsync("q", ComposeServices("v2", names, setting));
        await cluster.DeployAsync(
            "q",
            ComposeServices("bad1", names, setting),
            "--timeout 2m",
            ExitCode.DeploymentFailed
        );

        Assert.Equal(fewest, healthy.Min());
        Assert.Equal(["1 v2", "1 v2", "1 v2"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_new_member_does_not_wait_for_the_update_of_one_that_waits_for_it()
    {
        await using var cluster = await StartUnwatchedAsync(ComposeServices("v1", "m1 m2 m3"));

        await cluster.DeployAsync(
            "q",
            ComposeServices("v2", "m1 m2 m3 m4").Replace("m4: {", "m4: {depends_on: [m1], ", StringComparison.Ordinal)
        );

        Assert.Equal(4, cluster.ListVersions().Count(version => version == "1 v2"));
    }

    [Fact]
    public async Task A_plan_says_that_the_update_will_wait()
    {
        await using var cluster = await StartAsync();
        GetMember(cluster, "3").Node.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        var plan = await cluster.DeployAsync("q", Compose("v2"), "--plan");

        Assert.Contains("while q_m.3 is out of service", plan.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "q_m.3 q_m.2 q_m.1")]
    [InlineData(true, "q_m3.1 q_m2.1 q_m1.1")]
    public async Task A_stack_stops_its_members_one_after_the_other(bool areServices, string order)
    {
        await using var cluster = await StartUnwatchedAsync(
            areServices ? ComposeServices("v1", "m1 m2 m3") : Compose("v1")
        );

        await cluster.RunAsync("stack stop q");

        var ended = cluster
            .History.Where(member => !member.IsRunning)
            .DistinctBy(member => member.Details.State.FinishedAt);
        Assert.Equal(order.Split(' '), ended.Select(member => $"{member.Service}.{member.Slot}"));
    }

    [Fact]
    public async Task Commands_warn_while_two_of_three_members_share_a_node()
    {
        await using var cluster = await StartAsync();

        foreach (var command in (string[])["node drain two --move-volumes", "node uncordon two", "rebalance"])
            Assert.Contains(
                "To separate them: gantry volume move q-",
                (await cluster.RunAsync(command)).Error,
                StringComparison.Ordinal
            );
    }

    [Theory]
    [InlineData("own:/d", 0)]
    [InlineData("/d", 0)]
    [InlineData("data:/d", 1)]
    public async Task A_command_runs_on_the_volume_of_the_member_that_it_names(string mount, int perNode)
    {
        await using var cluster = await StartUnwatchedAsync(
            $"services: {{m: {{image: 'sim:v1', volumes: ['{mount}'], deploy: {{replicas: 3, placement: {{max_replicas_per_node: {perNode}}}}}}}}}\n"
                + "volumes: {data: , own: {name: 'q-{{.Task.Slot}}'}}"
        );
        var file = GetMember(cluster, "2").GetPath("log");
        await cluster.RunAsync("service scale q_m=0");

        await cluster.RunAsync("run -d q_m.4 repair", ExitCode.Error);
        await cluster.RunAsync("run -d q_m.2 repair");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Equal(file, cluster.RunningContainers().Single().GetPath("log"));
    }

    [Fact]
    public async Task A_drain_whose_move_waits_for_a_member_times_out_and_can_be_repeated()
    {
        await using var cluster = await StartAsync();
        var (down, drained) = (GetMember(cluster, "3").Node, GetMember(cluster, "2").Node);
        down.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        await cluster.RunAsync($"node drain {drained} --move-volumes --timeout 20s", ExitCode.TimedOut);
        Assert.Equal(drained, GetMember(cluster, "2").Node);

        await down.StartAsync();
        await cluster.RunAsync($"node drain {drained} --move-volumes");
        Assert.NotEqual(drained, GetMember(cluster, "2").Node);
    }

    [Fact]
    public async Task An_update_finishes_when_a_lost_member_returns_with_its_container()
    {
        await using var cluster = await StartAsync();
        var node = GetMember(cluster, "3").Node;
        await node.StopAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.DeployAsync("q", Compose("v2"), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Equal(["v2", "v2", "v2"], cluster.RunningContainers().Select(member => member.GetVariable("VERSION")));
    }

    private static string Compose(string version, string role = "worker") =>
        $$$"""
            services:
              m:
                image: member
                environment: {VERSION: {{{version}}}, SLOT: "{{.Task.Slot}}"}
                volumes: [data:/d]
                deploy: {replicas: 3, placement: {constraints: [node.role == {{{role}}}]}}
            volumes: {data: {name: "q-{{.Task.Slot}}"}}
            """;

    private static TestContainer GetMember(TestCluster cluster, string slot) =>
        cluster.RunningContainers().Single(member => member.Slot == slot);

    private static string ComposeServices(string version, string names, string setting = "") =>
        "services:"
        + string.Concat(
            names
                .Split(' ')
                .Select(name =>
                    $"\n  {name}: {{image: member, environment: {{VERSION: {version}, SLOT: '1'}}, volumes: [/d], {setting}}}"
                )
        );

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await StartUnwatchedAsync(Compose("v1"));
        cluster.Stepped += () => Assert.InRange(cluster.RunningContainers().Count(member => member.IsHealthy), 2, 3);
        return cluster;
    }

    private static async Task<TestCluster> StartUnwatchedAsync(string compose)
    {
        var cluster = await TestCluster.StartAsync(nodes: 4);
        cluster.AddImage("member", variables =>
            SimulatedImage.FromReference(
                variables["VERSION"] == $"bad{variables["SLOT"]}"
                    ? "sim:healthy-after-8s.exit-1-after-1s"
                    : "sim:healthy-after-8s.stops-after-1s"
            )!
        );
        await cluster.DeployAsync("q", compose);
        return cluster;
    }
}
