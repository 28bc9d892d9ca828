using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Explaining;

namespace Gantry.UnitTests.Orchestration.Planning;

public sealed class ExplanationTests
{
    private static readonly DateTimeOffset Now = ConvergedCluster.Now;

    [Fact]
    public async Task A_task_that_fits_nowhere_says_why_for_every_node_and_what_would_help()
    {
        await using var cluster = await ClusterAsync(
            new ContainerSpec("web:1") { Reservation = new ComputeResources(MemoryBytes: 1L << 40) }
        );

        var explanation = Explain(cluster);

        Assert.StartsWith(
            "0 of 1 tasks are ready. shop_web.1: The task is waiting for a node: 0 of 1 node suitable (memory 1)",
            explanation.Summary,
            StringComparison.Ordinal
        );
        var node = Assert.Single(explanation.Nodes);
        Assert.False(node.Fits);
        Assert.Contains("1 TiB", Assert.Single(node.Reasons), StringComparison.Ordinal);
        Assert.StartsWith("n1: ", explanation.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_any_node_the_explanation_suggests_gantry_doctor()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.Store.UpdateAsync(
            tx =>
                ConvergedCluster.Deploy(
                    tx,
                    new StackSpec("shop", [new ServiceSpec("web", new ContainerSpec("web:1"))], [], [])
                ),
            ct
        );
        await cluster.SettleAsync(ct);

        var explanation = Explain(cluster);

        Assert.Contains("no nodes", explanation.Summary, StringComparison.Ordinal);
        Assert.Contains("gantry doctor", explanation.Fix, StringComparison.Ordinal);
        Wording.Check(explanation.Fix);
    }

    [Fact]
    public async Task A_crash_loop_explanation_shows_the_last_exit_and_the_next_restart()
    {
        await using var cluster = await ClusterAsync(
            new ContainerSpec("web:1") { Limits = new ComputeResources(MemoryBytes: 64 << 20) }
        );
        await SeeAsync(
            cluster,
            new ObservedTaskStatus(TaskState.Failed, Now, "Exited with code 137.")
            {
                ExitCode = 137,
                OomKilled = true,
                ContainerId = "c",
            }
        );

        var explanation = Explain(cluster);

        Assert.Contains("The task restarts in 1 s", explanation.Summary, StringComparison.Ordinal);
        Assert.Contains(explanation.Facts, f =>
            f is { Name: "last exit" } && f.Value.Contains("code 137", StringComparison.Ordinal)
        );
        Assert.Contains(explanation.Facts, f => f is { Name: "out of memory", Value: "yes" });
        Assert.Matches(@"deploy\.resources\.limits\.memory of web .* 64 MiB", explanation.Fix);
    }

    [Theory]
    [InlineData(TaskState.Running, "unhealthy")]
    [InlineData(TaskState.Shutdown, "exit code 143")]
    public async Task A_task_whose_health_check_fails_says_what_the_check_wrote_and_where_to_look(
        TaskState state,
        string value
    )
    {
        var check = new HealthCheck(["CMD", "wget", "localhost"], Interval: TimeSpan.FromSeconds(5), Retries: 2);
        await using var cluster = await ClusterAsync(new ContainerSpec("web:1") { HealthCheck = check });
        await SeeAsync(
            cluster,
            new ObservedTaskStatus(state, Now, "Stopped with exit code 143.")
            {
                Health = TaskHealth.Unhealthy,
                HealthOutput = "connection\n refused\n",
                ContainerId = "c",
            }
        );

        var explanation = Explain(cluster);

        Assert.Matches("health check .*connection refused", explanation.Summary);
        Assert.Contains(value, explanation.Summary, StringComparison.Ordinal);
        Wording.Check(explanation.Summary);
        Assert.StartsWith(
            "Check healthcheck of web (CMD wget localhost) and its settings (interval 5s, retries 2)",
            explanation.Fix,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(PullPolicy.Missing, "n1: docker pull r.example/web:1$")]
    [InlineData(PullPolicy.Always, "n1: docker pull r.example/web:1.*pull_policy: missing")]
    public async Task A_stalled_pull_explanation_shows_since_when_and_where_to_look(PullPolicy policy, string values)
    {
        await using var cluster = await ClusterAsync(new ContainerSpec("r.example/web:1") { PullPolicy = policy });
        var observed = new ObservedTaskStatus(
            TaskState.Preparing,
            Now.AddSeconds(-40),
            "Pulling r.example/web:1: 9 of 38 MiB."
        )
        {
            PullingSince = Now.AddMinutes(-4),
        };

        var explanation = TaskExplainer.Explain(
            cluster.Store.Current,
            cluster.Store.Current.Tasks.Single() with
            {
                Observed = observed,
            },
            Now
        );

        Assert.Matches($"n1 .* {Now.AddMinutes(-4):HH:mm:ss} UTC.* 9 of 38 MiB", explanation.Summary);
        Wording.Check(explanation.Summary, "summary");
        Assert.Contains(
            new ExplanationDetail("pull", $"for 4 min, since {Now.AddMinutes(-4):yyyy-MM-ddTHH:mm:ssZ}"),
            explanation.Facts
        );
        Assert.Contains(
            new ExplanationDetail("last progress", "40 s ago: Pulling r.example/web:1: 9 of 38 MiB."),
            explanation.Facts
        );
        Assert.Matches(values, explanation.Fix);
        Wording.Check(explanation.Fix, "fix");
    }

    [Fact]
    public async Task A_service_that_waits_for_another_names_it()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync([Node()], SchedulingStrategy.Spread, ct);
        var db = new ServiceSpec(
            "db",
            new ContainerSpec("db:1") { Reservation = new ComputeResources(MemoryBytes: 1L << 40) }
        );
        var web = new ServiceSpec("web", new ContainerSpec("web:1"))
        {
            DependsOn = [new Dependency("db", DependencyCondition.Healthy)],
        };
        await cluster.Store.UpdateAsync(
            tx => ConvergedCluster.Deploy(tx, new StackSpec("shop", [db, web], [], [])),
            ct
        );
        await cluster.SettleAsync(ct);

        var explanation = Explain(cluster);

        Assert.Contains("waiting for db to be healthy", explanation.Summary, StringComparison.Ordinal);
        Assert.Equal("To see why: gantry explain shop_db", explanation.Fix);
    }

    [Fact]
    public async Task A_healthy_service_is_reported_as_healthy_with_no_suggested_fix()
    {
        await using var cluster = await ClusterAsync(new ContainerSpec("web:1"));

        var explanation = Explain(cluster);

        Assert.Equal(("running", "The only task is ready."), (explanation.State, explanation.Summary));
        Assert.Null(explanation.Fix);
    }

    [Fact]
    public async Task A_port_that_a_process_holds_is_named_though_all_tasks_serve()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        var conflicts = new ConflictingPort("shop", "web", 80, "tcp", "process nginx (pid 812) on 0.0.0.0:80");
        await cluster.AddNodesAsync(
            [Node() with { HeldPorts = [conflicts, conflicts with { Service = "other", Port = 81 }] }],
            SchedulingStrategy.Spread,
            ct
        );
        var web = new ServiceSpec("web", new ContainerSpec("web:1"))
        {
            Ports = [new PublishedPort(81, 81), new PublishedPort(80, 80)],
        };
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, new StackSpec("shop", [web], [], [])), ct);
        await cluster.SettleAsync(ct);

        var explanation = Explain(cluster);

        Assert.Equal("degraded", explanation.State);
        Assert.StartsWith(
            "1 task is ready, but port 80/tcp of node n1 is in use by process nginx (pid 812) on 0.0.0.0:80.",
            explanation.Summary,
            StringComparison.Ordinal
        );
        Assert.Contains("Or publish another port", explanation.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_placed_task_shows_scores_for_eligible_nodes_and_rejection_reasons_for_the_rest()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync(
            [Node("n1", "zone=eu"), Node("n2", "zone=eu"), Node("n3", "zone=us"), Node("n4", "zone=ap")],
            SchedulingStrategy.Spread,
            ct
        );
        var placement = new Placement(["node.labels.zone != ap"], ["node.labels.zone"])
        {
            Preferences = [new NodePreference("node.name == n2", 40)],
        };
        var service = new ServiceSpec(
            "web",
            new ContainerSpec("web:1") { Reservation = new ComputeResources(MemoryBytes: 1L << 30) },
            Replicas: 2
        )
        {
            Placement = placement,
        };
        await cluster.Store.UpdateAsync(
            tx => ConvergedCluster.Deploy(tx, new StackSpec("shop", [service], [], [])),
            ct
        );
        await cluster.SettleAsync(ct);
        var state = cluster.Store.Current;
        var task = state.Tasks.Single(t => state.Find(t.NodeId!.Value)!.Name == "n2");

        var nodes = TaskExplainer.Explain(state, task, Now).Nodes;

        Assert.Equal(["n2", "n1", "n3", "n4"], nodes.Select(n => n.Node));
        Assert.Equal(["n2"], nodes.Where(n => n.HasTask).Select(n => n.Node));
        Assert.Equal(
            "node.labels.zone=eu: 0, wished=40, of service=0, failures=0, reserved=0 %, tasks=0, image=-",
            string.Join(", ", nodes[0].Score.Select(f => $"{f.Name}={f.Value}"))
        );
        Assert.Equal("us: 1", nodes[2].Score[0].Value);
        Assert.Equal(["constraint node.labels.zone != ap: the value is ap"], nodes[3].Reasons);
    }

    [Theory]
    [InlineData(NodeState.Suspected, false, "unknown")]
    [InlineData(NodeState.EngineDown, false, "unknown")]
    [InlineData(NodeState.Down, true, "lost")]
    public async Task A_task_on_an_unreachable_node_is_explained_as_such_and_not_as_serving(
        NodeState nodeState,
        bool isLost,
        string state
    )
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ClusterAsync(new ContainerSpec("web:1"));
        await SeeAsync(cluster, new ObservedTaskStatus(TaskState.Running, Now, "Running.") { ContainerId = "c" });
        await cluster.Store.UpdateAsync(
            tx =>
            {
                tx.Put(tx.State.Nodes.Single() with { State = nodeState, StateSince = Now, Problem = "out of reach" });
                tx.Put(tx.State.Tasks.Single() with { LostAt = isLost ? Now : null });
            },
            ct
        );

        var explanation = TaskExplainer.Explain(cluster.Store.Current, cluster.Store.Current.Tasks.Single(), Now);
        var shown = TaskItemMapper.ToItem(cluster.Store.Current, cluster.Store.Current.Tasks.Single());

        Assert.Equal(state, explanation.State);
        Assert.Matches($"{(isLost ? "lost" : "running")}.* n1 .* 00:00:00 UTC: out of reach", explanation.Summary);
        Wording.Check(explanation.Summary);
        Assert.Equal("Check the node: gantry node inspect n1", explanation.Fix);
        Assert.Equal((state, "out of reach", isLost ? Now : null), (shown.State, shown.NodeProblem, shown.LostAt));
    }

    private static Explanation Explain(ConvergedCluster cluster)
    {
        var state = cluster.Store.Current;
        return ServiceExplainer.Explain(state, state.FindService("shop", "web")!, Now).Explanation;
    }

    private static async Task<ConvergedCluster> ClusterAsync(ContainerSpec container)
    {
        var ct = TestContext.Current.CancellationToken;
        var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync([Node()], SchedulingStrategy.Spread, ct);
        await cluster.Store.UpdateAsync(
            tx => ConvergedCluster.Deploy(tx, new StackSpec("shop", [new ServiceSpec("web", container)], [], [])),
            ct
        );
        await cluster.SettleAsync(ct);
        return cluster;
    }

    private static async Task SeeAsync(ConvergedCluster cluster, ObservedTaskStatus mode)
    {
        var ct = TestContext.Current.CancellationToken;
        await cluster.Store.UpdateAsync(
            tx =>
            {
                var task = tx.State.Tasks.Single();
                tx.Put(
                    task with
                    {
                        Observed = mode,
                        EndedAt = mode.State.IsTerminal() ? Now : null,
                        InServiceSince = Now,
                    }
                );
            },
            ct
        );

        // Do not settle for a running task, so that it is explained before the cluster reacts.
        if (mode.State.IsTerminal())
            await cluster.SettleAsync(ct);
    }

    private static Node Node(string name = "n1", params string[] labels) =>
        new(
            IdGenerator.CreateSeeded(5 + name[^1]).CreateNodeId(),
            name,
            NodeState.Ready,
            NodeAvailability.Active,
            "192.0.2.1",
            ReportedNodeProperties.Unknown with
            {
                Os = "linux",
                Architecture = "amd64",
                Cpus = 4,
                MemoryBytes = 4L << 30,
            },
            0,
            Now
        )
        {
            Labels = labels.Select(l => l.Split('=')).ToDictionary(l => l[0], l => l[1]),
        };
}
