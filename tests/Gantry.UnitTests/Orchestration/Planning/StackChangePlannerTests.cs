using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Store;
using Gantry.Testing;

namespace Gantry.UnitTests.Orchestration.Planning;

public sealed class StackChangePlannerTests
{
    private static readonly int Clusters = LongRun.IsEnabled ? 1_000 : 150;

    [Theory]
    [InlineData(SchedulingStrategy.Spread)]
    [InlineData(SchedulingStrategy.Binpack)]
    [InlineData(SchedulingStrategy.RoundRobin)]
    [InlineData(SchedulingStrategy.Epvm)]
    public async Task A_deploy_matches_its_plan_and_a_second_plan_is_empty(SchedulingStrategy strategy)
    {
        List<string> invalid = [];
        for (var seed = 0; seed < Clusters; seed++)
            invalid.AddRange(await DifferencesAsync(seed, strategy, late: false));

        Assert.Equal([], invalid);
    }

    // Concurrent updates compete for capacity in the order in which workers report. When capacity is tight, the last
    // slot may land on a different node than planned. That must stay rare.
    [Fact]
    public async Task Slow_workers_rarely_invalidate_a_plan()
    {
        List<string> invalid = [];
        for (var seed = 0; seed < 200; seed++)
            invalid.AddRange(await DifferencesAsync(seed, SchedulingStrategy.Spread, late: true));

        Assert.True(invalid.Count <= 10, string.Join('\n', invalid));
    }

    private static async Task<IReadOnlyList<string>> DifferencesAsync(int seed, SchedulingStrategy strategy, bool late)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(seed, ct);
        var stacks = new RandomStacks(new Random(seed), IdGenerator.CreateSeeded(seed + 1_000_000));
        await cluster.AddNodesAsync(stacks.Nodes(), strategy, ct);
        var (shop, other) = (stacks.Stack("shop"), stacks.Stack("other"));
        await cluster.Store.UpdateAsync(
            tx => ConvergedCluster.Deploy(tx, shop) + ConvergedCluster.Deploy(tx, other),
            ct
        );
        await cluster.SettleAsync(ct);
        var next = stacks.Mutate(shop);

        var before = cluster.Store.Current;
        var plan = StackChangePlanner.Plan(
            before,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, next),
            ConvergedCluster.Now,
            IdGenerator.CreateSeeded(seed + 2_000_000)
        )!;
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, next), ct);
        await cluster.SettleAsync(ct, late);

        var actual = ConvergedCluster.GetPlacements(cluster.Store.Current, "shop");
        var predicted = Predict(before, plan);
        var again = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, next),
            ConvergedCluster.Now,
            IdGenerator.CreateSeeded(seed + 3_000_000)
        )!;
        Assert.True(
            again.IsEmpty,
            $"Seed {seed} with {strategy}: the same files again would change {string.Join(", ", again.Services.Where(s => s.Kind != PlannedChangeType.None).Select(s => $"{s.Kind} {s.Service}"))}."
        );
        return Same(predicted, actual)
            ? []
            : [$"Seed {seed} with {strategy}: predicted {Format(predicted)}, actual {Format(actual)}."];
    }

    [Fact]
    public async Task A_plan_of_ten_thousand_replicas_replaces_them_all()
    {
        var tasks = Assert.Single((await ReplaceAsync(10_000)).Services).Tasks;

        Assert.Equal((10_000, true), (tasks.Count, tasks.All(t => t.Kind == PlannedChangeType.Replace)));
    }

    private static async Task<StackChangePlan> ReplaceAsync(int replicas)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        var samples = new Gantry.UnitTests.Store.SampleObjects();
        await cluster.AddNodesAsync(
            Enumerable.Range(1, 10).Select(i => samples.Node($"n{i}")),
            SchedulingStrategy.Spread,
            ct
        );
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, CreateStack("web:1")), ct);
        await cluster.SettleAsync(ct);

        return StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, CreateStack("web:2")),
            ConvergedCluster.Now,
            IdGenerator.CreateSeeded(5)
        )!;

        StackSpec CreateStack(string image) =>
            new("shop", [new ServiceSpec("web", new ContainerSpec(image), Replicas: replicas)], [], []);
    }

    [Fact]
    public async Task A_plan_names_what_is_created_replaced_updated_in_place_and_removed()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync(
            new RandomStacks(new Random(3), IdGenerator.CreateSeeded(3))
                .Nodes()
                .Take(1)
                .Select(n => n with { Availability = NodeAvailability.Active }),
            SchedulingStrategy.Spread,
            ct
        );
        var web = new ServiceSpec(
            "web",
            new ContainerSpec("web:1")
            {
                Environment = new Dictionary<string, string> { ["A"] = "1", ["B"] = "1" },
            },
            Replicas: 1
        );
        var old = new StackSpec(
            "shop",
            [
                web,
                new ServiceSpec("db", new ContainerSpec("db:1")),
                new ServiceSpec("gone", new ContainerSpec("gone:1")),
            ],
            [],
            []
        );
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, old), ct);
        await cluster.SettleAsync(ct);
        var next = new StackSpec(
            "shop",
            [
                web with
                {
                    Container = new ContainerSpec("web:2")
                    {
                        Environment = new Dictionary<string, string> { ["B"] = "2", ["C"] = "1" },
                    },
                },
                new ServiceSpec("db", new ContainerSpec("db:1"), Replicas: 2),
                new ServiceSpec("new", new ContainerSpec("new:1")),
            ],
            [],
            []
        );

        var plan = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, next),
            ConvergedCluster.Now,
            cluster.Ids
        )!;

        Assert.Equal(1, plan.FromRevision);
        Assert.Equal(
            [
                "db Update [replicas: 1 → 2] 2 Create  → n1",
                "gone Remove [] 1 Remove n1 → ",
                "new Create [] 1 Create  → n1",
                "web Replace [environment: -A ~B +C; image: web:1 → web:2] 1 Replace n1 → n1",
            ],
            plan.Services.Select(s =>
                $"{s.Service} {s.Kind} [{string.Join("; ", s.Reasons)}] {string.Join(", ", s.Tasks.Select(t => $"{t.Slot} {t.Kind} {t.FromNode} → {t.Node}"))}"
            )
        );
    }

    [Fact]
    public async Task A_plan_says_that_old_tasks_stop_first_when_a_port_an_address_or_a_subnet_changes_hands()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync(
            [new Gantry.UnitTests.Store.SampleObjects().Node("n1")],
            SchedulingStrategy.Spread,
            ct
        );
        var old = new StackSpec(
            "shop",
            [
                On("a", 8080),
                On("b", 9090),
                On("any", 0),
                On("other", 0),
                At("c", "shop_back"),
                At("e", "shop_back", "10.1.0.9"),
            ],
            [Net("shop_back")],
            []
        );
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, old), ct);
        await cluster.SettleAsync(ct);
        var next = new StackSpec(
            "shop",
            [
                On("a", 9090),
                On("b", 8080),
                On("any", 7070),
                On("other", 0),
                At("c", "shop_front"),
                At("d", "shop_front", "10.1.0.9"),
            ],
            [Net("shop_front")],
            []
        );

        var plan = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, next),
            ConvergedCluster.Now,
            cluster.Ids
        )!;

        const string Subnet = "old tasks stop first: subnet 10.1.0.0/24 moves from network shop_back to shop_front";
        Assert.Equal(
            [
                "old tasks stop first: port 8080/tcp moves from a to b",
                "old tasks stop first: port 9090/tcp moves from b to a",
                Subnet,
                "old tasks stop first: address 10.1.0.9 moves from e to d",
                Subnet,
            ],
            plan.Services.SelectMany(s => s.Reasons).Where(r => r.StartsWith("old", StringComparison.Ordinal))
        );

        static ServiceSpec On(string name, int port) =>
            new(name, new ContainerSpec("app") { HostPorts = [new PublishedPort(80, port, Mode: PublishMode.Host)] });
        static ServiceSpec At(string name, string network, string? address = null) =>
            new(
                name,
                new ContainerSpec("app") { Networks = [new NetworkAttachment(network, []) { Ipv4Address = address }] }
            );
        static NetworkSpec Net(string name) => new(name) { Subnet = "10.1.0.0/24" };
    }

    [Fact]
    public async Task A_plan_says_which_nodes_must_get_the_image_and_how_large_it_is()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        var samples = new Gantry.UnitTests.Store.SampleObjects();
        List<Node> nodes = [samples.Node("n1"), samples.Node("n2"), samples.Node("n3")];
        await cluster.AddNodesAsync(nodes, SchedulingStrategy.Spread, ct);
        await cluster.Store.UpdateAsync(
            tx =>
                nodes.ForEach(n =>
                    tx.Put(
                        new ImageInventory(
                            n.Id,
                            n.Name == "n2" ? [new NodeImage("sha256:1", 45 << 20) { Tags = ["app:latest"] }] : []
                        )
                    )
                ),
            ct
        );
        var stack = new StackSpec("shop", [new ServiceSpec("web", new ContainerSpec("app"), Replicas: 3)], [], []);

        var plan = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, stack),
            ConvergedCluster.Now,
            cluster.Ids
        )!;

        var missing = Assert.Single(plan.Services).MissingImage;
        Assert.Equal(("app", 45 << 20), (missing?.Image, missing?.Bytes));
        Assert.Equal(["n1", "n3"], missing?.Nodes);
    }

    [Fact]
    public async Task A_plan_says_why_a_slot_stays_without_a_node()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync(
            new RandomStacks(new Random(3), IdGenerator.CreateSeeded(3)).Nodes().Take(1),
            SchedulingStrategy.Spread,
            ct
        );
        var big = new StackSpec(
            "shop",
            [
                new ServiceSpec(
                    "big",
                    new ContainerSpec("big:1") { Reservation = new ComputeResources(MemoryBytes: 1L << 40) }
                ),
            ],
            [],
            []
        );

        var plan = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, big),
            ConvergedCluster.Now,
            cluster.Ids
        )!;

        var task = Assert.Single(Assert.Single(plan.Services).Tasks);
        Assert.Null(task.Node);
        Assert.Contains("memory", task.Blocked, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "n1",
        PlannedChangeType.Create,
        "exists on n1 and was not created by Gantry: used as it is, never removed"
    )]
    [InlineData(
        "n1 n2",
        PlannedChangeType.None,
        "exists on n1, n2 and was not created by Gantry: used as it is, never removed"
    )]
    [InlineData("", PlannedChangeType.Create, null)]
    public async Task A_plan_reports_a_foreign_volume(string finders, PlannedChangeType kind, string? note)
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        await cluster.AddNodesAsync(
            ((string[])["n1", "n2", "n3"]).Select(
                (name, i) =>
                    new Node(
                        IdGenerator.CreateSeeded(i).CreateNodeId(),
                        name,
                        NodeState.Ready,
                        NodeAvailability.Active,
                        "192.0.2.1",
                        ReportedNodeProperties.Unknown,
                        i,
                        ConvergedCluster.Now
                    )
                    {
                        Labels = new Dictionary<string, string> { ["data"] = $"{name != "n3"}" },
                        ForeignVolumes =
                            finders.Contains(name, StringComparison.Ordinal) || name == "n3"
                                ? ["shop_data"]
                                : ["other_data"],
                    }
            ),
            SchedulingStrategy.Spread,
            ct
        );
        var web = new ServiceSpec(
            "web",
            new ContainerSpec("web:1") { Mounts = [new Mount(MountType.Volume, "shop_data", "/data")] },
            ServiceMode.Global
        )
        {
            Placement = new Placement(["node.labels.data == True"], []),
        };

        var plan = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, new StackSpec("shop", [web], [], [new VolumeSpec("shop_data")])),
            ConvergedCluster.Now,
            cluster.Ids
        )!;

        Assert.Equal([new PlannedResourceChange("shop_data", kind, note)], plan.Volumes);
    }

    [Theory]
    [InlineData(true, PlannedChangeType.None, "exists with options that differ from the compose file on n1 (")]
    [InlineData(false, PlannedChangeType.Update, null)]
    public async Task Networks_and_volumes_that_exist_stay_as_they_are_and_the_plan_says_so(
        bool areMade,
        PlannedChangeType kind,
        string? note
    )
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        if (areMade)
            await cluster.AddNodesAsync(
                [
                    new Node(
                        cluster.Ids.CreateNodeId(),
                        "n1",
                        NodeState.Ready,
                        NodeAvailability.Active,
                        "192.0.2.1",
                        ReportedNodeProperties.Unknown,
                        0,
                        ConvergedCluster.Now
                    ),
                ],
                SchedulingStrategy.Spread,
                ct
            );
        var web = new ServiceSpec(
            "web",
            new ContainerSpec("web:1")
            {
                Mounts = [new Mount(MountType.Volume, "shop_data", "/data")],
                Networks = [new NetworkAttachment("shop_default", [])],
            }
        );
        var spec = new StackSpec("shop", [web], [new NetworkSpec("shop_default")], [new VolumeSpec("shop_data")]);
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, spec), ct);
        await cluster.SettleAsync(ct);
        var changed = spec with
        {
            Networks = [new NetworkSpec("shop_default") { Internal = true }],
            Volumes = [new VolumeSpec("shop_data") { Options = new Dictionary<string, string> { ["type"] = "tmpfs" } }],
        };

        var plan = StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, changed),
            ConvergedCluster.Now,
            cluster.Ids
        )!;

        Assert.All(plan.Networks.Concat(plan.Volumes), change =>
        {
            Assert.Equal(kind, change.Kind);
            Assert.StartsWith(note ?? "", change.Note ?? "", StringComparison.Ordinal);
        });
        Assert.Equal((1, 1), (plan.Networks.Count, plan.Volumes.Count));
    }

    [Fact]
    public async Task Planning_leaves_the_store_as_it_is()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        var revision = cluster.Store.Current.Revision;

        StackChangePlanner.Plan(
            cluster.Store.Current,
            cluster.Store.Limits,
            tx => ConvergedCluster.Deploy(tx, new StackSpec("shop", [], [], [])),
            ConvergedCluster.Now,
            cluster.Ids
        );

        Assert.Equal(revision, cluster.Store.Current.Revision);
        Assert.Empty(cluster.Store.Current.Stacks);
    }

    /// <summary>Returns the current placements with the plan's changes applied.</summary>
    private static SortedDictionary<string, string> Predict(Snapshot before, StackChangePlan plan)
    {
        var nodes = ConvergedCluster.GetPlacements(before, plan.Stack);
        foreach (var (service, _, _, tasks) in plan.Services)
        {
            foreach (var task in tasks)
            {
                var isGlobal = task.Slot == 0;
                var key = isGlobal
                    ? $"{service} on {task.Node ?? task.FromNode}"
                    : $"{plan.Stack}_{service}.{task.Slot}";
                if (task.Kind == PlannedChangeType.Remove)
                    nodes.Remove(key);
                else if (!isGlobal || task.Node is not null || task.FromNode is not null)
                    nodes[key] = task.Node ?? "nowhere";
            }
        }

        return nodes;
    }

    // Ignores global tasks that wait for capacity on their node, because neither side has a placement for them.
    private static bool Same(SortedDictionary<string, string> predicted, SortedDictionary<string, string> actual) =>
        predicted.Where(IsPlaced).SequenceEqual(actual.Where(IsPlaced));

    private static bool IsPlaced(KeyValuePair<string, string> slot) => slot.Value != "nowhere";

    private static string Format(SortedDictionary<string, string> nodes) =>
        string.Join(", ", nodes.Select(n => $"{n.Key}={n.Value}"));
}
