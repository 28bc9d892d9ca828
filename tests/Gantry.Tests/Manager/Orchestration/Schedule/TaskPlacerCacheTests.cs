using Gantry.Manager.Orchestration.Schedule;
using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using SampleObjects = Gantry.Tests.Manager.State.SampleObjects;

namespace Gantry.Tests.Manager.Orchestration.Schedule;

public sealed class TaskPlacerCacheTests
{
    private const int Nodes = 5;
    private const int Rounds = 80;
    private const int MemoryOfNode = 20_000;

    /// <summary>
    /// Runs rounds in which tasks are added, end or are not committed, and in which nodes and volumes change.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cached_placer_places_like_a_new_one(int seed)
    {
        var random = new Random(seed);
        var samples = new SampleObjects(seed);
        var placerCache = new TaskPlacerCache();
        var state = Cluster(samples);
        var placed = 0;
        for (var round = 0; round < Rounds; round++)
        {
            var before = Next(state, tx => Happen(tx, samples, random));

            var expected = Next(before, tx =>
                PendingTaskScheduler.Apply(tx, tx.State.WaitingServices, SampleObjects.Time, (_, _) => { })
            );
            var after = Next(before, tx =>
                PendingTaskScheduler.Apply(tx, tx.State.WaitingServices, SampleObjects.Time, (_, _) => { }, placerCache)
            );

            Assert.Equal(PlacesIn(expected), PlacesIn(after));
            placed += after.Tasks.Count(t => t.NodeId is not null && before.Find(t.Id)?.NodeId is null);
            state = random.Next(4) == 0 ? before : after;
        }

        Assert.True(placed > Rounds, $"Only {placed} tasks found a node: it proves too little.");
    }

    [Fact]
    public void A_placer_with_an_unfinished_cycle_is_not_reused()
    {
        var state = Cluster(new SampleObjects());
        var placerCache = new TaskPlacerCache();
        var first = placerCache.BeginCycle(state);
        placerCache.EndCycle();
        Assert.Same(first, placerCache.BeginCycle(state));

        Assert.NotSame(first, placerCache.BeginCycle(state));
    }

    private static List<string> PlacesIn(Snapshot state) =>
        [
            .. state.Tasks.Select(t =>
                $"{t.Id} {t.Name} on {(t.NodeId is { } node ? state.Find(node)?.Name : "none")}: {t.Observed.Message}"
            ),
        ];

    private static Snapshot Next(Snapshot state, Action<Transaction> change)
    {
        var tx = new Transaction(state, new CommitSizeLimits(1_000, null), static () => { });
        change(tx);
        return tx.State;
    }

    private static Snapshot Cluster(SampleObjects samples) => Next(Snapshot.Empty, tx =>
        {
            tx.Put(new ClusterSettings(samples.Ids.CreateClusterId(), SampleObjects.Time));
            for (var i = 1; i <= Nodes; i++)
                tx.Put(
                    samples.Node($"n{i}") with
                    {
                        Facts = ReportedNodeProperties.Unknown with { Cpus = 4, MemoryBytes = MemoryOfNode },
                    }
                );
            Put(tx, samples, "plain", container => container);
            Put(tx, samples, "port", container =>
                container with
                {
                    HostPorts = [new PublishedPort(80, 8080, Mode: PublishMode.Host)],
                }
            );
            Put(tx, samples, "data", container =>
                container with
                {
                    Mounts = [new Mount(MountType.Volume, "data", "/data")],
                }
            );
            Put(tx, samples, "ssd", container => container, new Placement(["node.labels.disk == ssd"], []));
            Put(
                tx,
                samples,
                "usage",
                container => container,
                Placement.Anywhere with
                {
                    Strategy = SchedulingStrategy.Epvm,
                }
            );
        });

    private static void Put(
        Transaction tx,
        SampleObjects samples,
        string name,
        Func<ContainerSpec, ContainerSpec> having,
        Placement? placement = null
    )
    {
        var container = having(
            new ContainerSpec("busybox:1.36")
            {
                Reservation = new ComputeResources(CpuNanos: 100, MemoryBytes: 1_000, Pids: 1),
            }
        );
        var service = samples.Service(name);
        tx.Put(
            service with
            {
                FileSpec = service.FileSpec with { Container = container, Placement = placement ?? Placement.Anywhere },
            }
        );
        tx.Put(SampleObjects.Revision(service.Id, 1) with { Container = container });
    }

    private static void Happen(Transaction tx, SampleObjects samples, Random random)
    {
        foreach (var service in tx.State.Services.ToList())
        {
            for (var slot = random.Next(3); slot > 0; slot--)
                tx.Put(samples.Task(service, slot, state: TaskState.Pending));
        }

        foreach (var task in tx.State.Tasks.Where(t => t.HoldsResources && random.Next(4) == 0).ToList())
            tx.Put(
                task with
                {
                    Desired = DesiredTaskState.Shutdown,
                    Observed = task.Observed with { State = TaskState.Shutdown },
                }
            );

        var nodes = tx.State.Nodes.ToList();
        if (random.Next(5) == 0)
            tx.Put(
                nodes[random.Next(Nodes)] with
                {
                    Labels = new Dictionary<string, string> { ["disk"] = random.Next(2) == 0 ? "ssd" : "hdd" },
                }
            );
        var volume = new Volume("shop", new VolumeSpec("data"), [nodes[random.Next(Nodes)].Id]);
        if (random.Next(16) == 0)
            tx.Put(volume);
        else if (random.Next(8) == 0)
            tx.Remove(volume);
    }
}
